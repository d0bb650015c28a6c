"""Asks gyred, gyre_load and gyre_log what they offer, as a set of facts with one line each.

record.py stores the facts of a release, and programs_test.py looks for them in today's programs.
"""
import base64
import http.client
import json
import re
import struct
import sys
import time
from pathlib import Path

ROOT = Path(__file__).absolute().parents[2]
sys.path += [str(ROOT / "tests/interop"), str(ROOT / "tools/package")]
import kafka_wire as wire  # noqa: E402
from from_help import entries_of  # noqa: E402
from harness import Gyred, check, check_equal, run_command  # noqa: E402

PROGRAMS = {"gyred": "tools/gyred/gyred", "gyre_load": "tools/load/gyre_load", "gyre_log": "tools/log/gyre_log"}
# The page / lists the other routes.
UNLISTED_ROUTES = [("GET", "/"), ("GET", "/why"), ("GET", "/flags/NAME")]
ROUTE_BODIES = {"PUT": "500", "POST": "max_connections=500"}
ALTER_CLIENT_QUOTAS = 49
PATIENCE_SECONDS = 30


def of_kind(facts, *words):
    """The remaining words of each fact that begins with `words`."""
    start = " ".join(words) + " "
    return [fact.removeprefix(start).split(" ") for fact in sorted(facts) if fact.startswith(start)]


class Programs:
    """The programs below `built`, a directory like bazel-bin. An old release may lack programs and flags."""

    def __init__(self, built, scratch):
        self.paths = {name: str(built / path) for name, path in PROGRAMS.items() if (built / path).exists()}
        self.scratch = scratch
        self.help = {name: entries_of(self.run(name, "--help")[1]) for name in self.paths}

    def run(self, program, *arguments):
        code, out, err = run_command([self.paths[program], *arguments], ok=False)
        return code, out + err

    def listed_flags(self, program):
        return {name for entry in self.help[program] for name in entry.names()}

    def knows(self, program, flag):
        def is_refused(name):
            arguments = ["dump", name + "=1"] if program == "gyre_log" else [name + "=1", "--help"]
            code, text = self.run(program, *arguments)
            return code != 0 and re.search("no such flag|is no flag|unknown flag", text)
        if program == "gyred" and flag in self.listed_flags(program):
            return True  # Only gyred's help is generated from its flags alone.
        return flag in ("--compare", "--help") or not is_refused(flag)

    def flag_facts(self, wanted):
        """A flag that the help no longer lists may live on as an alias."""
        for program in self.paths:
            check(not self.knows(program, "--never_a_flag"), f"{program} refuses an unknown flag in new words")
            flags = self.listed_flags(program) | {flag for flag, in of_kind(wanted, "flag", program)}
            yield from (f"flag {program} {flag}" for flag in flags if self.knows(program, flag))
        for program in self.paths.keys() - {"gyre_log"}:
            choices = {f"{entry.names()[0]}={choice}" for entry in self.help[program] for choice in entry.choices()
                       if choice not in ("true", "false")}
            choices |= {choice for choice, in of_kind(wanted, "choice", program)}
            all_are_taken = self.run(program, *choices, "--help")[0] == 0
            yield from (f"choice {program} {choice}" for choice in choices
                        if all_are_taken or self.run(program, choice, "--help")[0] == 0)
        yield from (f"default gyred {entry.names()[0]} {entry.term.partition('=')[2] or '(none)'}"
                    for entry in self.help["gyred"])

    def exit_facts(self, program, cases):
        for case, arguments in cases.items():
            flags = {argument.split("=")[0] for argument in arguments if argument.startswith("--")}
            if program in self.paths and flags <= self.listed_flags(program) | {"--never_a_flag"}:
                yield f"exit {program} {case} {self.run(program, *arguments)[0]}"

    def flags_for_all_metrics(self):
        """Some metrics exist only with TLS, SASL, an authorizer or a control plane."""
        listeners = "--listeners=PLAINTEXT://127.0.0.1:0,CONTROL://127.0.0.2:0"
        flags = ["--admin_listener=127.0.0.1:0", "--control_plane_listener_name=CONTROL", "--log_flush=group"]
        if "--ssl_keystore_location" not in self.listed_flags("gyred"):
            return [*flags, listeners]
        key, certificate, keys = (self.scratch / name for name in ("key.pem", "certificate.pem", "keys.json"))
        run_command(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                     "-keyout", key, "-out", certificate, "-subj", "/CN=localhost"])
        modulus = base64.urlsafe_b64encode(b"\xc1" * 256).decode().rstrip("=")
        keys.write_text(json.dumps({"keys": [{"kty": "RSA", "kid": "1", "e": "AQAB", "n": modulus}]}))
        return [*flags, listeners + ",SASL_SSL://127.0.0.3:0", "--listener_security_protocol_map=CONTROL:PLAINTEXT",
                f"--ssl_keystore_location={certificate}", f"--ssl_key_location={key}",
                "--sasl_enabled_mechanisms=OAUTHBEARER", f"--sasl_oauthbearer_jwks_endpoint_url=file:{keys}",
                "--sasl_oauthbearer_expected_issuer=issuer", "--sasl_oauthbearer_expected_audience=kafka",
                "--authorizer_class_name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "--allow_everyone_if_no_acl_found=true", "--offsets_topic_num_partitions=1"]

    def broker_facts(self, wanted):
        data = self.scratch / "data"
        with Gyred(self.paths["gyred"], str(data), self.flags_for_all_metrics()) as server:
            admin_port = int(re.search(rb"admin pages on http://127\.0\.0\.1:(\d+)", server.said)[1])
            with wire.Connection(server.port) as connection:
                apis = connection.api_versions()[1]
                use_broker(connection, apis)
            yield from (f"api {key} {low} {high}" for key, (low, high) in apis.items())
            yield from (f"api {key} {low} {high}" for key, low, high in of_kind(wanted, "api")
                        if int(key) in apis and apis[int(key)][0] <= int(low) and int(high) <= apis[int(key)][1])
            yield from route_facts(admin_port, wanted)
            yield from awaited_metric_facts(admin_port, wanted)
            load = ["--workload=produce", f"--brokers=127.0.0.1:{server.port}", "--warmup=0",
                    "--partitions=1", "--acks=1", "--pipeline=1", "--batch_records=1", "--timeout=60s"]
            for duration in "1s", "10s":  # A busy machine may complete no record in the short run.
                valid = set(self.exit_facts("gyre_load", {"valid": [*load, "--duration=" + duration]}))
                if valid <= wanted or not wanted:
                    break
            yield from valid
            yield from self.exit_facts("gyre_load", {
                "invalid": [*load, "--duration=1s", "--record_size=2000000"], "unknown-flag": ["--never_a_flag"]})
            yield from self.exit_facts("gyre_log", {"directory-in-use": ["repair", str(data)]})
            second = ["--listeners=PLAINTEXT://127.0.0.1:0", f"--log_dirs={data}"]
            yield from self.exit_facts("gyred", {
                "directory-in-use": second, "unknown-flag": ["--never_a_flag"],
                "good-config": ["--check_config", second[0], f"--log_dirs={self.scratch}/other"],
                "bad-config": ["--check_config", "--num_network_threads=0"],
                "doctor-finds-problem": ["--doctor", second[0], f"--log_dirs={data}/meta.properties"]})
            yield f"exit gyred sigterm {server.stop()}"
            server.process.stdout.close()
        yield from self.exit_facts("gyre_log", {"sound": ["verify", str(data)], "no-path": ["verify"]})
        segment = data / "compat-0" / f"{0:020}.log"
        segment.write_bytes(segment.read_bytes().replace(b"value", b"VALUE"))
        yield from self.exit_facts("gyre_log", {"damaged": ["verify", str(data)], "repaired": ["repair", str(data)]})

    def facts(self, wanted=frozenset()):
        """`wanted` names facts to ask for although the programs do not list them."""
        return {*self.flag_facts(wanted), *self.broker_facts(wanted)}


def use_broker(connection, apis):
    """Some metrics exist only after a quota, a topic and its traffic do."""
    if ALTER_CLIENT_QUOTAS in apis:
        entity = wire.array([wire.string("client-id") + wire.string(None)])
        rate = wire.array([wire.string("producer_byte_rate") + struct.pack(">d?", 1e9, False)])
        connection.request(ALTER_CLIENT_QUOTAS, 0, wire.array([entity + rate]) + wire.int8(0))
    check_equal(connection.create_topic("compat"), 0, "CreateTopics")
    check_equal(connection.produce("compat", 0, wire.batch([(b"key", b"value")]))[0], 0, "Produce")
    connection.read_all("compat", 0)
    connection.produce("compat", 1, wire.batch([(b"key", b"no such partition")]))


def ask(port, method, path):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_SECONDS)
    try:
        connection.request(method, path.replace("NAME", "max_connections"), ROUTE_BODIES.get(method))
        response = connection.getresponse()
        return response.status, response.headers.get_content_type(), response.read().decode()
    finally:
        connection.close()


def route_facts(port, wanted):
    listed = re.findall(r"^  ([A-Z]+) (/\S*)", ask(port, "GET", "/")[2], re.M)
    for method, path in {*listed, *UNLISTED_ROUTES, *(tuple(words[:2]) for words in of_kind(wanted, "route"))}:
        status, content_type, _ = ask(port, method, path)
        if status not in (404, 405):
            yield f"route {method} {path} {status} {content_type}"


def metric_facts(text):
    types = dict(re.findall(r"^# TYPE (\S+) (\S+)", text, re.M))
    yield from (f"metric {name} {type_}" for name, type_ in types.items())
    for name, labels in re.findall(r"^(\w+)\{(.*)\}", text, re.M):
        family = name if name in types else name.rpartition("_")[0]
        yield from (f"label {family} {label}" for label in re.findall(r'(\w+)="(?:\\.|[^"\\])*"', labels))


def awaited_metric_facts(port, wanted):
    """The broker counts a request only after the answer has left."""
    awaited = {fact for fact in wanted if fact.startswith(("metric ", "label "))}
    deadline = time.monotonic() + (PATIENCE_SECONDS if awaited else 2)
    while True:
        found = set(metric_facts(ask(port, "GET", "/metrics")[2]))
        if (awaited and awaited <= found) or time.monotonic() > deadline:
            return found
        time.sleep(0.2)
