"""Security settings that Kafka's config calls left in the metadata log."""
from pathlib import Path

import kafka_wire as wire
from calls import succeeded
from harness import check, check_equal, run_command
from messages import Client
from secured.harness import check_in
from secured.tls_clients import s_client, served_certificate

PREFIX = "listener.name.ssl."
TRUST = PREFIX + "ssl.truststore.location"
REQUIRED = {"ssl.client.auth": "required"}
CONFIG_RECORD, BROKER, DELETE = 4, 4, 1


def store(site, configs, node="1"):
    """Appends the records that Kafka writes for these broker configs, which gyred never writes itself."""
    with site.gyred() as broker:
        broker.kill()
    log = max(Path(broker.directory).glob("__cluster_metadata-0/*.log"))
    *_, last = wire.split_batches(log.read_bytes())
    records = [(None, bytes([1, CONFIG_RECORD, 0, BROKER]) +
                b"".join(map(wire.compact_string, (node, name, str(value)))) + b"\0")
               for name, value in configs.items()]
    with log.open("ab") as file:
        file.write(wire.batch(records, base_offset=last.base_offset + last.last_offset_delta + 1,
                              leader_epoch=last.leader_epoch))


def refusal(site, settings=None, listeners=("SSL",)):
    broker = site.gyred(listeners, settings)
    code, output, error = run_command([broker.binary, "--log_dirs=" + broker.directory, *broker.flags], 60, ok=False)
    check(code == 1 and "listening" not in output and "S3CRET" not in error, f"exit code {code}: {error}")
    return error.partition("gyred: the metadata log holds")[2]


def a_replaced_trust_store_never_lets_the_old_clients_back_in(site):
    new = site.authority("New")
    store(site, {TRUST: new.certificate, PREFIX + "ssl.truststore.password": "S3CRET"})
    check_in(f"\n  {TRUST}={new.certificate}\n", refusal(site, REQUIRED))
    with site.gyred(settings=REQUIRED | {TRUST: new.certificate}) as broker:
        check_in("unknown ca", s_client(broker, "-cert", site.ca.issue("/CN=alice").store))
        served_certificate(broker, certificate=new.issue("/CN=bob"))


def outdated_settings_can_be_ignored_and_deleted(site):
    store(site, {TRUST: "/gone.jks"})
    check_in("--ignore_stored_security_configs", refusal(site))
    with site.gyred(flags=["--ignore_stored_security_configs"]) as broker, Client(broker.port) as client:
        check_in(f"{TRUST}=/gone.jks is not applied", broker.stderr())
        resource = dict(resource_type=BROKER, resource_name="1",
                        configs=[dict(name=TRUST, config_operation=DELETE, value=None)])
        succeeded(client.call("IncrementalAlterConfigs", 1, resources=[resource])["responses"][0])
        check_equal(broker.stop(), 0, "exit code")
    with site.gyred() as broker:
        served_certificate(broker)


def one_refusal_names_every_kind_of_setting_and_no_secret(site):
    jaas = "listener.name.sasl_ssl.plain.sasl.jaas.config"
    login = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_{}="S3CRET";'
    configs = {PREFIX + "ssl.client.auth": "none", "listener.name.sasl_ssl.ssl.client.auth": "required",
               PREFIX + "ssl.keystore.key": "S3CRET", PREFIX + "ssl.truststore.certificates": site.ca.text,
               jaas: login.format("new"), PREFIX + "principal.builder.class": "org.example.Builder",
               "listener.security.protocol.map": "SSL:SSL,SASL_SSL:SASL_SSL,PLAINTEXT:SASL_SSL",
               "listeners": "SSL://:9093,SASL_SSL://:9094"}
    store(site, {"sasl.enabled.mechanisms": "SCRAM-SHA-512"}, node="")
    store(site, configs)
    settings = REQUIRED | {"sasl.enabled.mechanisms": "PLAIN", jaas: login.format("old")}
    error = refusal(site, settings, ("SSL", "SASL_SSL"))
    for name in *configs, "sasl.enabled.mechanisms=SCRAM-SHA-512":
        check_in("\n  " + name, error)


def settings_that_change_nothing_do_not_stop_the_start(site):
    store(site, {PREFIX + "ssl.keystore.location": site.server.store, PREFIX + "ssl.keystore.type": "PEM",
                 PREFIX + "ssl.client.auth": "NONE", PREFIX + "ssl.enabled.protocols": "TLSv1.2, TLSv1.3",
                 "listener.name.controller.ssl.truststore.location": "/other.jks", "sasl.enabled.mechanisms": "PLAIN",
                 "listener.security.protocol.map": "CONTROLLER:SSL,SSL:SSL,PLAINTEXT:PLAINTEXT",
                 "listeners": "CONTROLLER://:9094,SSL://:9093,PLAINTEXT://:9092"})
    store(site, {TRUST: "/of-another-broker.jks"}, node="2")
    with site.gyred() as broker:
        served_certificate(broker)


ALL = [a_replaced_trust_store_never_lets_the_old_clients_back_in, outdated_settings_can_be_ignored_and_deleted,
       one_refusal_names_every_kind_of_setting_and_no_secret, settings_that_change_nothing_do_not_stop_the_start]
