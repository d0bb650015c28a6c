"""Runs the cases of the live page, /why, the load report and the monitoring files: the modules in pages/."""
import sys

from run_secured import main

if __name__ == "__main__":
    sys.exit(main("pages", __doc__))
