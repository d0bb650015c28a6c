"""A gyred that runs from a server.properties, and keeps the secrets of that file to itself."""
from pathlib import Path

from admin_pages import AdminGyred, ask
from harness import Gyred, check, check_equal, run_command
from messages import Client

BROKER = dict(resource_type=4, resource_name="7")
PROPERTIES = """\
process.roles=broker,controller
broker.id = 7
listeners=PLAINTEXT://127.0.0.1:0,\\
          CONTROLLER://127.0.0.1:0
log.retention.hours: 2
metric.reporters=org.example.Reporter
ssl.keystore.password=S3CRET
sasl.oauthbearer.client.credentials.client.secret=S3CRET
"""


def write_properties(directory):
    path = Path(f"{directory}.properties")
    path.write_text(f"{PROPERTIES}log.dir={directory}\n", encoding="utf-8-sig", newline="\r\n")
    return path


def broker_configs(server):
    with Client(server.port) as client:
        answer = client.call("DescribeConfigs", 4, resources=[BROKER | dict(configuration_keys=None)])
    return {config["name"]: config["value"] for config in answer["results"][0]["configs"]}


def the_printed_flag_file_starts_the_same_broker(binary, scratch):
    directory = f"{scratch}/imported"
    config = f"--config={write_properties(directory)}"
    flags = Path(f"{directory}.flags")
    flags.write_text(run_command([binary, config, "--check_config"], timeout=30)[1])
    with Gyred(binary, directory, [config]) as server:
        configs = broker_configs(server)
        check_equal(configs["log.retention.ms"], "7200000", "the retention")
        check("metric.reporters" in server.stderr(), "the log does not list the ignored setting")
        check_equal(server.stop(), 0, "exit code")
    with Gyred(binary, directory, [f"--flagfile={flags}"]) as server:
        check_equal(broker_configs(server), configs, "the broker's configs")


def no_page_answer_or_log_line_shows_a_secret(binary, scratch):
    directory = f"{scratch}/secretive"
    path = write_properties(directory)
    with AdminGyred(binary, directory, [f"--config={path}", "--admin_listener=127.0.0.1:0", "--v=9"]) as server:
        path.unlink()  # A live change must not need the secrets again.
        shown = [ask(server, "GET", "/flags"), ask(server, "GET", "/flags?format=json"), broker_configs(server)]
        with Client(server.port) as client:
            for name, value, error in (("ssl.keystore.password", "S3CRET", 42), ("drain.timeout.ms", "9000", 0)):
                change = BROKER | dict(configs=[dict(config_operation=0, name=name, value=value)])
                shown += client.call("IncrementalAlterConfigs", 1, resources=[change])["responses"]
                check_equal(shown[-1]["error_code"], error, name)
        check("S3CRET" not in f"{shown}{server.stderr()}", "a secret is shown")
        check("the metadata log keeps the change" in server.stderr(), "the log omits that the change is kept")


ALL = [the_printed_flag_file_starts_the_same_broker, no_page_answer_or_log_line_shows_a_secret]
