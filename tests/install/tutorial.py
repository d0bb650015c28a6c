"""The service's part of engine/docs/securing.md."""
from tests.install.steps import PORT, added_flags, blocks_of, check_says


def tutorial_secures_the_service(machine):
    blocks = blocks_of("securing.md")
    machine.sudo("apt-get install openssl")
    # The page's first user needs a directory without SCRAM users.
    machine.sudo("systemctl stop gyred; mv /var/lib/gyre /var/lib/kept; systemctl start gyred")
    with added_flags(machine):
        steps = "".join(blocks[name] for name in ("directory", "certificate", "settings", "service", "doctor"))
        check_says(machine.shell(steps + "sudo systemctl reload gyred\n" + blocks["doctor"]), "SCRAM-SHA-512")
        check_says(machine.shell(f": </dev/tcp/127.0.0.1/{PORT}", ok=False), "Connection refused")
    machine.sudo("""systemctl stop gyred; rm -r /etc/gyre/{secure.properties,broker.*} /var/lib/gyre
        mv /var/lib/kept /var/lib/gyre; systemctl start gyred""")


ALL = [tutorial_secures_the_service]
