"""Runs gyre_log for the cases of log_tool.py."""
from harness import check, run_command


def run(programs, *arguments, code=0, says=()):
    ended, out, err = run_command([programs.gyre_log, *arguments], ok=False)
    check(ended == code, f"gyre_log {arguments} ended with {ended}: {err} {out}")
    for text in says:
        check(text in out + err, f"gyre_log does not say '{text}': {err} {out}")
    return out
