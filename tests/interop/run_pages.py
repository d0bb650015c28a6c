"""Runs the cases of the live page, /why, the load report and the monitoring files: the modules in pages/."""
import sys
import tempfile

from pages import browser
from run_secured import cases_of, parse, start_cases


def run_in_one_browser(runner, new_site, cases, scratch):
    try:
        for name, case in cases.items():
            runner.run(name, case, new_site(tempfile.mkdtemp(dir=scratch)))
    finally:
        browser.close_shared_tab()


def main():
    runner, new_site = parse("pages", __doc__)
    cases = cases_of("pages")
    # A start of Chromium costs more than most cases.
    in_browser = {name: cases.pop(name) for name in list(cases) if name.split("/")[1] in ("live_page", "load_report")}
    runner.start_series(run_in_one_browser, new_site, in_browser)
    start_cases(runner, new_site, cases)
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())
