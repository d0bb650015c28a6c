"""The stores that operators bring, and the messages for mistakes in the settings."""
import os
from unittest import mock

from harness import check, check_equal, run_command
from secured.harness import check_in, write_secret
from secured.tls_clients import served_certificate

PASSWORD = "S3CRET-of-the-store"
LOCATION = "ssl.keystore.location"


def export_pkcs12(site, name, *options):
    run_command(["openssl", "pkcs12", "-export", "-in", site.server.store, "-certfile", site.ca.certificate,
                 "-passout", "pass:" + PASSWORD, "-out", site.home / name, *options])
    return site.home / name


def every_form_of_a_key_store_serves(site):
    server = site.server = site.ca.issue(rsa=True)
    encrypted = run_command(["openssl", "rsa", "-in", server.key, "-traditional", "-aes128", "-passout",
                             "pass:" + PASSWORD])[1]
    from_windows = write_secret(site.home / "windows.pem", "\ufeff" + (server.text + encrypted).replace("\n", "\r\n"))
    for settings in [{LOCATION: export_pkcs12(site, "a.p12"), "ssl.keystore.password": PASSWORD},
                     {LOCATION: from_windows, "ssl.key.password": PASSWORD},
                     {LOCATION: server.certificate, "ssl.key.location": server.key},
                     {LOCATION: None, "ssl.keystore.key": server.key_text.replace("\n", " "),
                      "ssl.keystore.certificate.chain": server.text}]:
        with site.gyred(settings=settings) as broker:
            check_equal(served_certificate(broker), server.text, "certificate")


def a_block_with_a_dash_too_few_is_read(site):
    other = site.authority("Other")
    trust = write_secret(site.home / "trust.pem", site.ca.text + other.text[1:])
    keys = write_secret(site.home / "keys.pem", site.server.key_text[1:] + site.server.text)
    settings = {LOCATION: keys, "ssl.truststore.location": trust, "ssl.client.auth": "required"}
    with site.gyred(settings=settings) as broker:
        served_certificate(broker, certificate=other.issue("/CN=bob"))
    write_secret(trust, site.ca.text + other.text[5:])
    check_in("mend the block's -----BEGIN line", site.gyred(settings=settings).check_config()[1])


def a_key_under_des_is_read_or_its_encryption_is_named(site):
    def settings(command, *options, password=PASSWORD):
        key = run_command(["openssl", command, "-provider", "legacy", "-provider", "default", "-in", site.server.key,
                           "-passout", "pass:" + PASSWORD, *options])[1]
        return {LOCATION: write_secret(site.home / "des.pem", key + site.server.text), "ssl.key.password": password}

    for scheme in "PBE-MD5-DES", "PBE-SHA1-RC2-40", "PBE-SHA1-3DES":
        with site.gyred(settings=settings("pkcs8", "-topk8", "-v1", scheme)) as broker:
            check_equal(served_certificate(broker), site.server.text, "certificate")
        wrong = site.gyred(settings=settings("pkcs8", "-topk8", "-v1", scheme, password="wrong"))
        check_in("ssl.key.password does not decrypt", wrong.check_config()[1])
    check_in("outdated or unknown encryption", site.gyred(settings=settings("ec", "-des")).check_config()[1])
    broker = site.gyred(settings=settings("pkcs8", "-topk8", "-v1", "PBE-MD5-DES"))
    with mock.patch.dict(os.environ, OPENSSL_MODULES=str(site.home)):  # as on a machine without the legacy provider
        check_in("outdated or unknown encryption", broker.check_config()[1])


def mistakes_are_refused_with_the_remedy(site):
    os.mkfifo(site.home / "pipe")
    for settings, remedy in [
            ({LOCATION: None}, "name a PEM, PKCS#12 or JKS file"),
            ({LOCATION: site.home / "missing"}, "No such file"),
            ({LOCATION: site.home / "pipe"}, "regular file"),
            ({LOCATION: write_secret(site.home / "a.jks", b"\xfe\xed\xfe\xed")}, "cut short"),
            ({LOCATION: export_pkcs12(site, "old.p12", "-legacy"), "ssl.keystore.password": PASSWORD}, "-legacy"),
            ({LOCATION: export_pkcs12(site, "a.p12"), "ssl.keystore.password": PASSWORD + "!"}, "password is wrong"),
            ({"ssl.key.location": site.ca.key}, f"{site.ca.key} does not belong to the certificate of CN=localhost"),
            ({"ssl.client.auth": "required", "ssl.truststore.location": None}, "no authority is trusted"),
            ({"ssl.client.auth": "yes"}, "requested"),
            ({"ssl.enabled.protocols": "TLSv1.2,TLSv1.1"}, "TLSv1.1"),
            ({"ssl.cipher.suites": "ECDHE-RSA-AES128-GCM-SHA256"}, "IANA"),
            ({"ssl.cipher.suites": "TLS_ECDHE_ECDSA_WITH_NULL_SHA"}, "lacks encryption"),
            ({"ssl.cipher.suites": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"}, "the type of the key"),
            ({"ssl.cipher.suites": "TLS_AES_128_GCM_SHA256", "ssl.enabled.protocols": "TLSv1.2"}, "add a suite"),
            ({"ssl.principal.mapping.rules": "RULE:a/b"}, "a slash is missing"),
            ({"admin.token": "short"}, "openssl rand"),
            ({"listener.name.admin_pages.ssl.client.auth": "required"}, "admin.ssl")]:
        code, error = site.gyred(settings=settings).check_config()
        check_in(remedy, error)
        check(code == 1 and PASSWORD not in error, f"exit code {code}: {error}")


def certificates_that_clients_may_refuse_get_a_warning(site):
    for certificate, warning in [
            (site.ca.issue(names="DNS:kafka-1"), "127.0.0.1 will refuse the certificate, which names DNS:kafka-1"),
            (site.ca.issue(days=(-2, -1)), "has expired"),
            (site.ca.issue(days=(1, 2)), "this machine's clock"),
            (site.authority("Middle", site.ca).issue(), "chain ends at CN=Middle")]:
        code, error = site.gyred(settings={LOCATION: certificate.store}).check_config()
        check_in(warning, error)
        check_equal(code, 0, "exit code")
    check("listener SSL:" not in site.gyred().check_config()[1], "a good certificate got a warning")


ALL = [every_form_of_a_key_store_serves, a_block_with_a_dash_too_few_is_read,
       a_key_under_des_is_read_or_its_encryption_is_named, mistakes_are_refused_with_the_remedy,
       certificates_that_clients_may_refuse_get_a_warning]
