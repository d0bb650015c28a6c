"""The tarball and the image, which bring their own libraries."""
import json
import re
import shlex
import tarfile
from pathlib import Path

from secured.harness import Site

from tests.install.installing import alert_rules_and_dashboard_are_installed
from tests.install.instances import await_only
from tests.install.machine import HOME
from tests.install.securing import check_logins, secured_service
from tests.install.steps import check_says, connecting_client, follow, taken_over, unit
from tests.install.upgrading import old_broker_serves_again_when_its_successor_dies
from tests.interop.harness import TemporaryDirectory, check, check_equal, run_command

LOCALE = "usr/lib/locale/C.utf8/LC_CTYPE"


def recipe_of(machine):
    return dict(re.findall(r"^([A-Z]+) (.*)", machine.path(f"{HOME}/gyre-image/Containerfile").read_text(), re.M))


def tarball_serves_and_upgrades_on_its_own_libraries(machine):
    follow(machine, "tarball")
    with taken_over(machine, "/opt/gyre/bin/gyred"):
        follow(machine, "tarball-upgrade")
    alert_rules_and_dashboard_are_installed(machine, "/opt/gyre")
    with secured_service(machine):
        check_logins(machine, "/opt/gyre/bin/gyred")
        maps = machine.sudo(f"cat /proc/{unit(machine, 'MainPID')}/maps")
    check_equal(set(re.findall(r" (/\S+)/\S+\.so\b", maps)), {"/opt/gyre/lib"}, "the libraries' directories")
    for service in ("gyred@blue", "gyred"):
        machine.sudo(f"systemctl start {service}")
        await_only(machine, service)
    old_broker_serves_again_when_its_successor_dies(machine)
    machine.sudo("systemctl stop gyred")


def image_holds_only_programs_libraries_and_licences(machine):
    recipe = recipe_of(machine)
    check_equal((recipe["FROM"], recipe["ADD"]), ("scratch", "root.tar /"), "the image's sources")
    with tarfile.open(machine.path(f"{HOME}/gyre-image/root.tar")) as archive:
        members = archive.getmembers()
    library = re.compile(r"opt/gyre/(lib/[^/]+\.so[.\d]*|share/doc/libraries/.+)|usr/lib/.+/ossl-modules/legacy\.so")
    check_equal([each.name for each in members if not each.isdir() and not library.fullmatch(each.name)],
                ["opt/gyre/bin/" + name for name in ("gyre_load", "gyre_log", "gyred")] + [LOCALE], "the other files")
    check_equal({"/" + each.name: f"{each.uid}:{each.gid}" for each in members if each.uid or each.gid},
                {recipe["VOLUME"]: recipe["USER"]}, "the files that root does not own")
    check_equal([each.name for each in members if not each.issym() and each.mode & 0o6022], ["tmp"],
                "the files that others may write, or that set an id")


def check_files_that_libraries_open(machine, gyred):
    """The key needs OpenSSL's legacy provider, and the rule needs a locale."""
    with TemporaryDirectory() as home:
        server = Site(None, Path(home)).server
        key = run_command(["openssl", "pkcs8", "-topk8", "-v1", "PBE-MD5-DES", "-provider", "legacy", "-provider",
                           "default", "-passout", "pass:secret"], stdin=server.key_text.encode())[1]
        machine.path("/srv/image/tmp/store.pem").write_text(key + server.text)
    machine.path("/srv/image/tmp/tls.properties").write_text(
        "ssl.keystore.location=/tmp/store.pem\nssl.key.password=secret\nssl.principal.mapping.rules=RULE:(.*)/$1/L\n")
    command = f"{gyred} --check_config --listener_security_protocol_map=PLAINTEXT:SSL --config=/tmp/tls.properties"
    check("ASCII" not in machine.sudo(command), "the image lacks the locale")
    check_says(machine.sudo(f"rm /srv/image/{LOCALE}; {command}"), "changes the case of ASCII letters only")


def image_serves_without_a_distribution(machine):
    recipe = recipe_of(machine)
    command = shlex.join(json.loads(recipe["ENTRYPOINT"]) + json.loads(recipe["CMD"]))
    user, _ = recipe["USER"].split(":")
    start = f"systemd-run -p RootDirectory=/srv/image -p MountAPIVFS=yes --uid={user}"
    machine.sudo(f"""mkdir /srv/image; tar -xf gyre-image/root.tar -C /srv/image
        useradd --uid={user} image
        {start} --unit=gyre-image --service-type=notify {command}""")
    with connecting_client(machine):
        machine.sudo(f"{start} --pipe /opt/gyre/bin/gyre_load --help")
    # The check of this URL loads libcurl.
    machine.sudo(f"{start} --pipe {command} --check_config --listener_security_protocol_map=PLAINTEXT:SASL_PLAINTEXT "
                 "--sasl_enabled_mechanisms=OAUTHBEARER --sasl_oauthbearer_jwks_endpoint_url=https://localhost/keys "
                 "--sasl_oauthbearer_expected_issuer=idp --sasl_oauthbearer_expected_audience=kafka")
    check_files_that_libraries_open(machine, f"{start} --pipe {command}")
    machine.sudo(f"systemctl stop gyre-image; {start} --pipe /opt/gyre/bin/gyre_log verify {recipe['VOLUME']}")


ALL = [
    tarball_serves_and_upgrades_on_its_own_libraries,
    image_holds_only_programs_libraries_and_licences,
    image_serves_without_a_distribution,
]
