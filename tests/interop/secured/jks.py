"""Key stores and trust stores that Java's keytool wrote as JKS, for the broker and for its own client."""
import shutil
from pathlib import Path

from harness import Skip, check, check_equal, run_command
from secured.harness import check_in, write_secret
from secured.tls_clients import s_client, served_certificate
from secured.tls_stores import PASSWORD, export_pkcs12

KEY_PASSWORD = "S3CRET-of-the-key"


def keytool(*arguments):
    if not shutil.which("keytool"):
        raise Skip("keytool is not installed")
    run_command(["keytool", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-noprompt", *arguments])


def add_trusted(site, store, kind="JKS", password=PASSWORD):
    keytool("-importcert", "-alias", "authority", "-file", site.ca.certificate, "-keystore", store, "-storetype", kind,
            "-storepass", password)
    return store


def jks_stores_serve_the_broker_and_its_client(site):
    site.server = site.ca.issue(rsa=True)
    keys = site.home / "keys.jks"
    keytool("-importkeystore", "-srckeystore", export_pkcs12(site, "a.p12", "-name", "own"), "-srcstorepass", PASSWORD,
            "-srcalias", "own", "-destkeystore", keys, "-deststoretype", "JKS", "-deststorepass", PASSWORD,
            "-destkeypass", KEY_PASSWORD)
    add_trusted(site, keys)
    trust = add_trusted(site, site.home / "trust.jks")
    stores = {"ssl.keystore.type": "JKS", "ssl.keystore.location": keys, "ssl.keystore.password": PASSWORD,
              "ssl.key.password": KEY_PASSWORD, "ssl.truststore.location": trust, "ssl.truststore.password": PASSWORD}
    with site.gyred(settings=stores | {"ssl.client.auth": "required"}) as broker:
        check_equal(served_certificate(broker, certificate=site.ca.issue("/CN=alice")), site.server.text, "certificate")
        check_in("unknown ca", s_client(broker, "-cert", site.authority("Other").issue("/CN=bob").store))
        # Many set-ups name one file as both stores, and give a trust store no password.
        client = stores | {"security.protocol": "SSL", "ssl.truststore.location": keys, "ssl.truststore.password": ""}
        config = write_secret(site.home / "client", "".join(f"{key}={value}\n" for key, value in client.items()))
        run_command([site.binary, "--doctor", "--bootstrap=" + broker.address("SSL"), "--client_config=" + config])
    cut = write_secret(site.home / "cut.jks", Path(keys).read_bytes()[:-1])
    for change, remedy in [({"ssl.key.password": None}, "another password than the store; set ssl.key.password"),
                           ({"ssl.key.password": PASSWORD}, "ssl.key.password does not decrypt"),
                           ({"ssl.keystore.password": KEY_PASSWORD}, "ssl.keystore.password is wrong"),
                           ({"ssl.truststore.password": KEY_PASSWORD}, "ssl.truststore.password is wrong"),
                           ({"ssl.keystore.location": trust}, "holds no private key"),
                           ({"ssl.keystore.location": cut}, "cut short")]:
        code, error = site.gyred(settings=stores | change).check_config()
        check_in(remedy, error)
        check(code == 1 and "S3CRET" not in error, f"exit code {code}: {error}")


def a_key_that_keytool_made_opens_with_the_password_of_its_store(site):
    keys, password = site.home / "keys.jks", "S3CRET-grüße-€"
    # A file keeps the password independent of the locale; keytool reads the file in Java's default encoding.
    keytool("-J-Dfile.encoding=UTF-8", "-genkeypair", "-keyalg", "EC", "-dname", "CN=of keytool", "-keystore", keys,
            "-storetype", "JKS", "-storepass:file", write_secret(site.home / "password", password),
            "-keypass:file", site.home / "password")
    with site.gyred(settings={"ssl.keystore.location": keys, "ssl.keystore.password": password}) as broker:
        check_in("CN = of keytool", s_client(broker, until="Verify return code").replace("CN=", "CN = "))


def the_command_in_the_refusal_converts_a_jceks_store(site):
    store = add_trusted(site, site.home / "trust.jceks", "JCEKS")
    settings = {"ssl.truststore.location": store, "ssl.truststore.password": PASSWORD, "ssl.client.auth": "required"}
    command = site.gyred(settings=settings).check_config()[1].partition("convert it: keytool")[2]
    keytool(*command.split(), "-srcstorepass", PASSWORD, "-deststorepass", PASSWORD)
    with site.gyred(settings=settings | {"ssl.truststore.location": f"{store}.p12"}) as broker:
        served_certificate(broker, certificate=site.ca.issue("/CN=alice"))


ALL = [jks_stores_serve_the_broker_and_its_client, a_key_that_keytool_made_opens_with_the_password_of_its_store,
       the_command_in_the_refusal_converts_a_jceks_store]
