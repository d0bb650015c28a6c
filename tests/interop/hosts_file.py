"""Gives a program host names of the test's choice."""
from pathlib import Path

from harness import Skip, run_command


def launcher_with_name(scratch, name, *addresses):
    """Returns the words in front of a command for which `name` has those addresses.

    A further call changes the addresses for the later look-ups of running programs too.
    """
    path = Path(scratch, "hosts")
    path.write_text("".join(f"{address} {name}\n" for address in addresses))
    words = ["env", "RESOLV_MULTI=on", "unshare", "-m", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"',
             str(path)]
    if run_command([*words, "true"], ok=False)[0] != 0:
        raise Skip("replacing /etc/hosts needs a privileged user")
    return words
