"""gyre_load's reports of a real run, in a browser and in a narrow terminal."""
import contextlib
import json
import os
import re
import subprocess
import termios

from harness import check, check_equal, run_command
from pages.browser import LAYOUT_FAULTS, opened
from secured.harness import check_in


def command(site, broker, *flags):
    return [site.program("load/gyre_load"), f"--brokers=127.0.0.1:{broker.port}", "--rate=500", "--warmup=0s",
            "--min_rate_percent=0", *flags]


def the_html_report_fits_every_width_and_speaks_in_words(site):
    page, result, scenario = site.home / "report.html", site.home / "result.json", site.home / "scenario"
    scenario.write_text("[checked]\nworkload=end-to-end\ntopic=a\n[hasty]\nworkload=produce\nacks=0\ntopic=b\n")
    with site.gyred([]) as broker:
        run_command(command(site, broker, "--workload=mixed", f"--scenario={scenario}", "--duration=2s",
                            f"--report={page}", f"--json={result}",
                            f"--metrics_url=http://127.0.0.1:{broker.admin_port}/metrics"))
    with opened(page.as_uri()) as tab:
        tab.check_layout("report")
        text = tab.texts("body")[0]
        notes = [note for part in json.loads(result.read_text())["parts"] for note in part["notes"]]
        check(notes and tab.texts(".bar"), "the report has no note or no bar to judge")
        for words in *notes, "records appended", "Produce requests", "waiting for a handler":
            check_in(words, text)
        check_equal(re.findall(r"\w+_(?:total|seconds)\b", text), [], "Prometheus names in sight")
        for width in range(320, 480, 16):
            tab.show_as(width)
            check_equal(tab.evaluate(LAYOUT_FAULTS), [], f"the report at {width} px")
        tab.evaluate("document.querySelectorAll('details').forEach((node) => node.open = true)")
        tab.show_as(320)
        check_equal(tab.evaluate(LAYOUT_FAULTS), [], "the unfolded report")


def a_terminal_gets_whole_words_and_units(site):
    ours, theirs = os.openpty()
    termios.tcsetwinsize(theirs, (24, 36))
    with site.gyred([]) as broker, open(theirs, "wb") as terminal:
        subprocess.run(command(site, broker, "--workload=produce", "--acks=0", "--duration=200ms"),
                       stdout=terminal, stderr=subprocess.DEVNULL, timeout=120, check=True)
    lines = []
    with open(ours) as terminal, contextlib.suppress(OSError):  # A terminal ends with EIO.
        lines.extend(line.rstrip() for line in terminal)
    check_in("there is no latency to measure", " ".join(" ".join(lines).split()))
    check_equal([line for line in lines if len(line) > 36 or re.search(r" [\d.]*\d$", line)], [], "badly broken lines")


ALL = [the_html_report_fits_every_width_and_speaks_in_words, a_terminal_gets_whole_words_and_units]
