"""TLS and logins under the hardened unit, which could forbid a call of OpenSSL or libcurl."""
import contextlib
from pathlib import Path

from secured.harness import Site
from secured.sasl_tokens import Issuer, key_server

from tests.install.machine import HOME, await_true
from tests.install.steps import PORT, added_flags, blocks_of, check_says, values_of
from tests.interop.harness import TemporaryDirectory, check_equal

SECURED_PORT = 9094
LOGINS = (("sasl.mechanism=SCRAM-SHA-512", "sasl.username=alice", "sasl.password=secret"),
          ("sasl.mechanism=OAUTHBEARER", f"sasl.oauthbearer.token.endpoint.url=file://{HOME}/token"))


def write_lines(machine, name, *lines):
    machine.path(f"{HOME}/{name}").write_text("\n".join(lines) + "\n")


@contextlib.contextmanager
def secured_service(machine):
    """Adds a SASL_SSL listener. The machine trusts the authority of that listener and of the provider of keys."""
    with TemporaryDirectory() as home:
        site = Site(None, Path(home))
        issuer = Issuer(site, "key")
        with machine.path("/etc/ssl/certs/ca-certificates.crt").open("a") as authorities:
            authorities.write(site.ca.text)
        write_lines(machine, "token", issuer.token())
        write_lines(machine, "secured.pem", site.server.key_text, site.server.text)
        with key_server(site.server, (200, issuer.jwks)) as provider:
            write_lines(machine, "secured.properties",
                        f"listeners=PLAINTEXT://127.0.0.1:{PORT},SASL_SSL://127.0.0.1:{SECURED_PORT}",
                        "ssl.keystore.location=/etc/gyre/secured.pem",
                        "sasl.enabled.mechanisms=SCRAM-SHA-512,OAUTHBEARER",
                        "sasl.scram.initial.users=SCRAM-SHA-512=[name=alice,password=secret]",
                        f"sasl.oauthbearer.jwks.endpoint.url=https://localhost:{provider.server_port}/keys",
                        "sasl.oauthbearer.jwks.endpoint.refresh.ms=500",
                        "sasl.oauthbearer.expected.issuer=idp", "sasl.oauthbearer.expected.audience=kafka")
            machine.sudo("install -g gyre -m 640 secured.* /etc/gyre/")
            with added_flags(machine, "--config=/etc/gyre/secured.properties"):
                machine.sudo("systemctl reload gyred")
            # On a busy machine, the first download can time out.
            await_true(lambda: provider.request_count > 1, "gyred has downloaded the keys")
            yield
    machine.sudo("rm /etc/gyre/secured.*; systemctl restart gyred")


def check_logins(machine, program):
    for login in LOGINS:
        write_lines(machine, "client.properties", "security.protocol=SASL_SSL", *login)
        check_says(machine.shell(f"{program} --doctor --bootstrap=127.0.0.1:{SECURED_PORT} "
                                 "--client_config=client.properties"), "the record is unchanged")


def recommended_packages_suffice_for_tls_scram_and_tokens(machine):
    machine.sudo("apt-get satisfy \"$(dpkg-deb --field gyred_*.deb Recommends)\"")
    with secured_service(machine):
        check_logins(machine, "gyred")


def tutorial_secures_the_service(machine):
    blocks = blocks_of("securing.md")
    steps = "".join(blocks[name] for name in ("directory", "certificate", "settings", "service", "doctor"))
    with added_flags(machine):
        check_says(machine.shell(steps + "sudo systemctl reload gyred\n" + blocks["doctor"]), "SCRAM-SHA-512")
        check_says(machine.shell(f": </dev/tcp/127.0.0.1/{PORT}", ok=False), "Connection refused")
    machine.sudo("rm /etc/gyre/{secure.properties,broker.*}; systemctl restart gyred")
    check_equal(values_of(machine, "greetings"), ["hello"], "the records")
