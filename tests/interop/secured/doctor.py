"""gyred --doctor under real limits, and from a client's side of plain and secured listeners."""
import resource
import socket
import subprocess

from brokers import fixed_port
from harness import Gyred, check, check_equal, run_command
from io_backend import limit_locked_memory
from volumes import Volume, make_ext4

from secured.harness import Site, check_in
from secured.own_clients import PASSWORD, client_config, secured_broker, topics_of, write_token

STEPS = ["resolve", "connect", "versions", "metadata", "advertised address", "create topic", "produce", "read back",
         "remove topic"]


def doctor(site, *flags, prepare=None):
    """Returns the findings, after checking that the exit code fits them. `prepare` runs in the child."""
    result = subprocess.run([site.binary, "--doctor", *flags], capture_output=True, text=True, timeout=120,
                            preexec_fn=prepare, check=False)
    check_equal(result.returncode, 2 if "PROBLEM" in result.stdout else 0, result.stdout + result.stderr)
    check(PASSWORD not in result.stdout + result.stderr, "the password is shown")
    return result.stdout


def examine(site, *flags, address="127.0.0.1:0", prepare=None):
    return doctor(site, f"--log_dirs={site.home}/data", "--listeners=PLAINTEXT://" + address, *flags, prepare=prepare)


def visit(site, port, *flags):
    return doctor(site, f"--bootstrap=127.0.0.1:{port}", *flags)


def plain_broker(site, *flags, name="data"):
    return Gyred(str(site.binary), str(site.home / name), [*site.flags, *flags])


def check_fails_at(step, words, text):
    check_in(f"PROBLEM  {step}: ", text)
    check_in(words, text.partition("PROBLEM")[2])


def the_machine_is_examined_and_left_as_it_is(site):
    text = examine(site)
    for subject in ("kernel", "locked memory", "descriptors", "swap", "clock", "TCP", f"disk {site.home}/data"):
        check_in(f" {subject}: ", text)
    check_equal(list(site.home.iterdir()), [], "files after the examination")
    check_in("producers are refused below", examine(site, f"--log_min_free_bytes={2**50}"))
    on_every_address = examine(site, address=":0")
    check_in("clients are sent to 127.0.0.1, which is loopback", on_every_address)
    check_in("WARNING  flags: ", on_every_address)


def an_ext4_without_a_journal_gets_a_warning(site):
    for name, feature in (("with", "has_journal"), ("without", "^has_journal")):
        image = site.home / f"{name}.image"
        make_ext4(image, "32M", "-O", feature)
        with Volume(site.home / name, "-o", "loop", image) as volume:
            text = examine(Site(volume.enter(site.binary), volume.path))
        check_in(f" disk {volume.path}/data: ", text)
        check_equal("ext4 without a journal" in text, name == "without", text)


def lowered_limits_are_found(site):
    def lower():
        limit_locked_memory(64 << 10)
        resource.setrlimit(resource.RLIMIT_NOFILE, (100, 400))

    text = examine(site, prepare=lower)
    check_in("WARNING  locked memory: the limit is 64 KiB", text)
    check_in("WARNING  descriptors: the limit is 400", text)


def a_running_broker_is_judged_by_its_own_limits(site):
    with plain_broker(site) as broker:
        resource.prlimit(broker.process.pid, resource.RLIMIT_NOFILE, (900, 900))
        text = examine(site, address=f"127.0.0.1:{broker.port}")
        for words in ("ok       flags", f"process {broker.process.pid}", "the limit is 900", "ok       listener"):
            check_in(words, text)
    with socket.create_server(("127.0.0.1", 0)) as other:
        check_in("the port is taken", examine(site, address=f"127.0.0.1:{other.getsockname()[1]}"))


def another_broker_with_the_port_or_the_directory_is_found(site):
    with plain_broker(site, name="other") as other:
        check_in("PROBLEM  listener", examine(site, address=f"127.0.0.1:{other.port}"))
    with plain_broker(site):
        check_in("WARNING  data directory: a process has the directory", examine(site))


def wrong_flags_end_with_one(site):
    for flags, words in [(["--doctor"], "--log_dirs"), (["--doctor", "--bootstrap=9092"], "HOST:PORT"),
                         (["--client_config=x"], "need --doctor"), (["--doctor", "--client_config=x"], "--bootstrap")]:
        code, _, error = run_command([site.binary, *flags], ok=False)
        check_equal(code, 1, error)
        check_in(words, error)


def a_round_trip_names_its_steps_and_leaves_no_topic(site):
    with plain_broker(site, "--compression_type=zstd", "--log_cleanup_policy=compact") as broker:
        lines = visit(site, broker.port).splitlines()
        check_equal([line.split(":")[0] for line in lines[:-2]], ["ok       " + step for step in STEPS], "steps")
        check_equal(topics_of(broker), [], "topics")


def a_failed_produce_leaves_no_topic(site):
    with plain_broker(site, "--message_max_bytes=70") as broker:
        check_fails_at("produce", "MESSAGE_TOO_LARGE", visit(site, broker.port))
        check_equal(topics_of(broker), [], "topics")


def wrong_addresses_are_named(site):
    with socket.socket() as closed, plain_broker(site, name="other") as other:
        closed.bind(("127.0.0.1", 0))
        check_fails_at("connect", "refused", visit(site, closed.getsockname()[1]))
        for port, words in [(closed.getsockname()[1], "--advertised_listeners"), (other.port, "another cluster")]:
            with plain_broker(site, f"--advertised_listeners=PLAINTEXT://127.0.0.1:{port}") as broker:
                check_fails_at("advertised address", words, visit(site, broker.port))


def an_admin_port_is_named(site):
    port = fixed_port()
    with plain_broker(site, f"--admin_listener=127.0.0.1:{port}"):
        check_fails_at("versions", "the port speaks HTTP", visit(site, port))


def a_wrong_protocol_is_named(site):
    with secured_broker(site) as broker:
        for listener, settings, step, words in [
                ("SSL", ["PLAINTEXT"], "versions", "wants TLS"),
                ("SASL_SSL", ["SASL_PLAINTEXT", "PLAIN"], "connect", "wants TLS"),
                ("SASL_PLAINTEXT", ["PLAINTEXT"], "metadata", "wants SASL (SCRAM-SHA-256)"),
                ("SASL_SSL", ["SSL"], "metadata", "wants SASL (PLAIN, "),
                ("PLAINTEXT", ["SSL"], "connect", "does not speak TLS"),
                ("PLAINTEXT", ["SASL_PLAINTEXT", "PLAIN"], "connect", "does not use SASL"),
                ("SASL_PLAINTEXT", ["SASL_PLAINTEXT", "PLAIN"], "connect", "offers only SCRAM-SHA-256")]:
            check_fails_at(step, words, visit(site, broker.ports[listener], client_config(site, *settings)))


def wrong_credentials_are_named(site):
    with secured_broker(site) as broker:
        port = broker.ports["SASL_SSL"]
        check_in("0 problems", visit(site, port, client_config(site, "SASL_SSL", "SCRAM-SHA-512")))
        for mechanism in ("PLAIN", "SCRAM-SHA-512"):
            config = client_config(site, "SASL_SSL", mechanism, {"sasl.password": PASSWORD + "!"})
            check_fails_at("connect", "check the user name and the password", visit(site, port, config))
        config = client_config(site, "SASL_SSL", "OAUTHBEARER")
        write_token(site, seconds=-3600)
        check_fails_at("connect", "invalid_token", visit(site, port, config))
        check_in("wants a client certificate", visit(site, broker.ports["SSL"], client_config(site, "SSL")))


def the_certificate_must_be_trusted_and_name_each_address(site):
    with site.gyred(settings={"ssl.keystore.location": site.ca.issue(names="DNS:localhost").store}) as broker:
        port = broker.ports["SSL"]
        check_fails_at("connect", "issue it for 127.0.0.1", visit(site, port, client_config(site, "SSL")))
        # The short form of the address is a name to TLS, and needs no resolver.
        check_fails_at("connect", "hostname mismatch",
                       doctor(site, f"--bootstrap=127.1:{port}", client_config(site, "SSL")))
        unchecked = {"ssl.endpoint.identification.algorithm": ""}
        check_in("0 problems", visit(site, port, client_config(site, "SSL", changes=unchecked)))
        foreign = unchecked | {"ssl.ca.location": site.authority("Other CA").certificate}
        check_fails_at("connect", "name its authority", visit(site, port, client_config(site, "SSL", changes=foreign)))


def a_missing_right_gets_its_command(site):
    authorizer = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
    with site.gyred([], authorizer | {"super.users": "User:admin"}) as broker:
        check_fails_at("create topic", "--operation All --topic gyre-doctor- ", visit(site, broker.port))


ALL = [the_machine_is_examined_and_left_as_it_is, an_ext4_without_a_journal_gets_a_warning, lowered_limits_are_found,
       another_broker_with_the_port_or_the_directory_is_found, an_admin_port_is_named,
       a_running_broker_is_judged_by_its_own_limits, wrong_flags_end_with_one,
       a_round_trip_names_its_steps_and_leaves_no_topic, a_failed_produce_leaves_no_topic, wrong_addresses_are_named,
       a_wrong_protocol_is_named, wrong_credentials_are_named, the_certificate_must_be_trusted_and_name_each_address,
       a_missing_right_gets_its_command]
