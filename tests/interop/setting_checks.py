"""The values that flags and broker configs take, and the words of a refusal."""
import calls
from harness import Gyred, check, check_equal, run_command
from held_calls import THREAD_STARTS, watching
from live_flags import threads
from messages import Client

UNKNOWN_SERVER_ERROR, INVALID_REQUEST = -1, 42
RELOGIN, THROTTLE = "sasl.kerberos.min.time.before.relogin", "leader.replication.throttled.rate"


def alter(client, broker, name, value):
    """Deletes the config if `value` is None."""
    config = dict(name=name, value=value, config_operation=int(value is None))
    resource = dict(resource_type=4, resource_name=broker, configs=[config])
    return client.call("IncrementalAlterConfigs", 1, resources=[resource])["responses"][0]


def described(client):
    resource = dict(resource_type=4, resource_name="1", configuration_keys=[RELOGIN, THROTTLE])
    return client.call("DescribeConfigs", 4, resources=[resource], include_documentation=True)["results"][0]["configs"]


def a_harmless_config_of_kafka_is_stored_and_described_as_unused(binary: str, scratch: str) -> None:
    server = Gyred(binary, f"{scratch}/unused-configs")
    with server, Client(server.port) as client:
        calls.succeeded(alter(client, "1", RELOGIN, "58000"))
        calls.succeeded(alter(client, "", THROTTLE, " +1000"))
        for broker, name, value in (("", RELOGIN, "1"), ("1", RELOGIN, "soon"), ("1", THROTTLE, "-1"),
                                    ("1", "sasl.kerberos.kinit.cmd", "/bin/true"), ("1", "no.such.key", "1")):
            check_equal(alter(client, broker, name, value)["error_code"], INVALID_REQUEST, f"{name}={value}")
    with server, Client(server.port) as client:
        configs = described(client)
        check_equal({each["name"]: (each["value"], each["config_source"], each["read_only"]) for each in configs},
                    {RELOGIN: ("58000", 2, False), THROTTLE: ("1000", 3, False)}, "the configs after a crash")
        check(all("does not act on it" in each["documentation"] for each in configs), f"no word of it: {configs}")
        calls.succeeded(alter(client, "1", RELOGIN, None))
        check_equal([each["name"] for each in described(client)], [THROTTLE], "the configs after a deletion")


def a_refused_number_is_told_both_bounds(binary: str, scratch: str) -> None:
    for flag, bounds in (("--producer_id_expiration_ms=2147483648", "from 1 to 2147483647"),
                         ("--group_max_size=2147483648", "from 1 to 2147483647"),
                         (f"--log_roll_ms={1 << 63}", f"from 1 to {(1 << 63) - 1}")):
        code, _, err = run_command([binary, f"--log_dirs={scratch}/never", flag], ok=False)
        check(code != 0 and bounds in err, f"{flag} ends with {code}: {err}")
    with Gyred(binary, f"{scratch}/bounds") as server, Client(server.port) as client:
        message = alter(client, "1", "message.max.bytes", "2147483648")["error_message"]
        check("from 0 to 2147483647" in message, message)


def a_thread_count_that_the_machine_refuses_acts_at_the_next_start(binary: str, scratch: str) -> None:
    server = Gyred(binary, f"{scratch}/thread-limit", ["--num_io_threads=2"])
    with watching(server, *THREAD_STARTS) as starts, Client(server.port) as client:
        calls.wait_until(lambda: threads(server, "handler") == 2, "the handlers to name themselves")
        # The first round refuses the thread that makes the changes, and the second a new handler.
        for creator, count in ("", "4"), ("live-flags", "3"):
            starts.refuse(creator)
            answer = alter(client, "1", "num.io.threads", count)
            check_equal(answer["error_code"], UNKNOWN_SERVER_ERROR, "the error at the limit of threads")
            check("for its next start" in answer["error_message"] and "TasksMax" in answer["error_message"], answer)
            check_equal(threads(server, "handler"), 2, "handlers at the limit")
    with server:
        calls.wait_until(lambda: threads(server, "handler") == 3, "the stored count of handlers")


ALL = [a_harmless_config_of_kafka_is_stored_and_described_as_unused, a_refused_number_is_told_both_bounds,
       a_thread_count_that_the_machine_refuses_acts_at_the_next_start]
