"""The program of ../../secured/matrix.py with kcat, which can send only unsigned tokens of its own making."""
import subprocess

from attempts import AUTHORITY, BOOTSTRAP, VALUES, run


def kcat(mechanism, secret, *arguments, text=""):
    login = (["enable.sasl.oauthbearer.unsecure.jwt=true", "sasl.oauthbearer.config=" + secret]
             if mechanism == "OAUTHBEARER" else ["sasl.username=alice", "sasl.password=" + secret])
    settings = ["security.protocol=SASL_SSL", "ssl.ca.location=" + AUTHORITY, "sasl.mechanism=" + mechanism, *login]
    result = subprocess.run(["kcat", "-b", BOOTSTRAP, *("-X" + each for each in settings), *arguments],
                            input=text, capture_output=True, text=True, timeout=120)
    if result.returncode:
        raise RuntimeError(result.stderr[:600])
    return result.stdout.split()


def produce(mechanism, secret, topic):
    kcat(mechanism, secret, "-P", "-t", topic, text="\n".join(VALUES) + "\n")
    return VALUES


def consume(mechanism, secret, topic):
    return kcat(mechanism, secret, "-Xauto.offset.reset=earliest", f"-c{len(VALUES)}", "-G", topic, topic)


run(produce=produce, consume=consume)
