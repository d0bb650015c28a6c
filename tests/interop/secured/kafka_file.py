"""The security lines of a Kafka node, unchanged: certificates between nodes, SCRAM for clients, and ACLs."""
from pathlib import Path

from harness import check, check_equal, run_command

from secured.harness import check_in, write_secret

PROPERTIES = """\
listeners=CONTROLLER://127.0.0.1:0,INTERNAL://127.0.0.1:0,CLIENT://127.0.0.1:0,PLAINTEXT://127.0.0.1:0
listener.security.protocol.map=CONTROLLER:SSL,INTERNAL:SSL,CLIENT:SASL_SSL,PLAINTEXT:PLAINTEXT
inter.broker.listener.name=INTERNAL
ssl.keystore.type=PEM
ssl.keystore.location={site.server.store}
ssl.truststore.type=PEM
ssl.truststore.location={site.ca.certificate}
ssl.client.auth=required
ssl.principal.mapping.rules=RULE:^CN=([^,]+),OU=Brokers,.*$/$1/,DEFAULT
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:broker1;User:admin
listener.name.client.sasl.enabled.mechanisms=SCRAM-SHA-512
listener.name.client.scram-sha-512.sasl.jaas.config=\\
    org.apache.kafka.common.security.scram.ScramLoginModule required;
"""
ADMIN = {"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512",
         "sasl.username": "admin", "sasl.password": "S3CRET"}


def the_flags_printed_for_a_secured_node_secure_gyred(site):
    config = write_secret(site.home / "kafka.properties", PROPERTIES.format(site=site))
    users = write_secret(site.home / "users", "SCRAM-SHA-512=[name=admin,password=S3CRET]\n")
    _, printed, _ = run_command([site.binary, "--check_config", f"--config={config}", f"--log_dirs={site.home}/data",
                                 f"--sasl_scram_initial_users_file={users}"])
    flags, record = Path(site.home, "gyred.flags"), Path(site.home, "record")
    flags.write_text(printed)
    record.write_text("hello")
    node = site.ca.issue("/O=Acme/OU=Brokers/CN=broker1")
    as_node = {"security.protocol": "SSL", "ssl.certificate.location": node.certificate, "ssl.key.location": node.key}
    with site.gyred(flags=["--config=", f"--flagfile={flags}"]) as server:
        check_equal(sorted(server.ports), ["CLIENT", "INTERNAL", "PLAINTEXT"], "the listeners")
        server.kcat("CLIENT", "-P", "-t", "orders", record, settings=ADMIN)
        check_equal(server.kcat("INTERNAL", "-Ceq", "-t", "orders", settings=as_node)[1], "hello\n", "the record")
        check_in("authorization failed", server.kcat("PLAINTEXT", "-L", "-t", "orders")[1])
        check("S3CRET" not in printed + server.stderr(), "the password is shown")


ALL = [the_flags_printed_for_a_secured_node_secure_gyred]
