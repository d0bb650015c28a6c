"""Settings for a broker with SASL, and logins message by message."""
import base64
import hashlib
import hmac
import urllib.request

from calls import succeeded
from messages import Client

PASSWORD = "S3CRET-xyz"
LISTENER = "SASL_PLAINTEXT"
PASSWORD_MECHANISMS = ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")
SASL_AUTHENTICATION_FAILED = 58
# A login outlasts a stalled machine, and a failed login costs no waiting.
LOGIN_TIMES = {"authentication.timeout.ms": 120_000, "connection.failed.authentication.delay.ms": 1}


def sasl_gyred(site, settings=None, flags=(), listener=LISTENER):
    """alice and bob have PASSWORD under each of PASSWORD_MECHANISMS. OAUTHBEARER takes unsigned tokens."""
    return site.gyred([listener], LOGIN_TIMES | {
        "sasl.enabled.mechanisms": ",".join(PASSWORD_MECHANISMS) + ",OAUTHBEARER",
        "sasl.plain.allow.without.tls": "true",
        "sasl.oauthbearer.insecure.accept.unsigned.tokens": "true",
        f"listener.name.{listener.lower()}.plain.sasl.jaas.config":
            "org.apache.kafka.common.security.plain.PlainLoginModule required "
            f'user_alice="{PASSWORD}" user_bob="{PASSWORD}";',
        "sasl.scram.initial.users": " ".join(f"SCRAM-SHA-{bits}=[name={name},password={PASSWORD}]"
                                             for bits in (256, 512) for name in ("alice", "bob")),
    } | (settings or {}), flags)


def admin_page(gyred, path):
    with urllib.request.urlopen(f"http://127.0.0.1:{gyred.admin_port}{path}", timeout=60) as answer:
        return answer.read().decode()


class SaslClient(Client):
    def __init__(self, gyred, mechanism):
        super().__init__(gyred.ports[LISTENER])
        succeeded(self.call("SaslHandshake", 1, mechanism=mechanism))

    def token(self, text):
        return self.call("SaslAuthenticate", 2, auth_bytes=text)

    def begin_scram(self, user, password=PASSWORD, extension=""):
        """Returns the fields of the server's first SCRAM-SHA-512 message, and the client's final message."""
        bare = f"n={user},r=nonce{extension}"
        first = succeeded(self.token("n,," + bare))["auth_bytes"].decode()
        fields = dict(field.split("=", 1) for field in first.split(","))
        salted = hashlib.pbkdf2_hmac("sha512", password.encode(), base64.b64decode(fields["s"]), int(fields["i"]))
        key = hmac.digest(salted, b"Client Key", "sha512")
        final = "c=biws,r=" + fields["r"]
        signature = hmac.digest(hashlib.sha512(key).digest(), f"{bare},{first},{final}".encode(), "sha512")
        proof = bytes(a ^ b for a, b in zip(key, signature, strict=True))
        return fields, f"{final},p={base64.b64encode(proof).decode()}"


def scram_login(gyred, user, password=PASSWORD):
    """Returns the last answer, with the salt and the iteration count that the broker told."""
    with SaslClient(gyred, "SCRAM-SHA-512") as client:
        fields, final = client.begin_scram(user, password)
        return client.token(final) | {"salt": base64.b64decode(fields["s"]), "iterations": int(fields["i"])}


def plain_client(gyred, user="alice"):
    client = SaslClient(gyred, "PLAIN")
    succeeded(client.token(f"\0{user}\0{PASSWORD}"))
    return client
