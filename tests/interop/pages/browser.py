"""Headless Chromium, driven by its DevTools protocol over a pair of pipes."""
import base64
import contextlib
import functools
import json
import os
import select
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

from calls import wait_until
from harness import Skip, check, check_equal

FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync", "--remote-debugging-pipe", "--no-proxy-server",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]

# Names the elements that pass the page's edge or hide content, and the units on another line than their number.
LAYOUT_FAULTS = r"""(() => {
  const faults = [], width = document.documentElement.clientWidth;
  if (document.documentElement.scrollWidth > width) faults.push("the page scrolls sideways");
  for (const node of document.body.querySelectorAll("*")) {
    if (!node.checkVisibility()) continue;
    const {left, right} = node.getBoundingClientRect(), name = node.tagName + " " + node.textContent.slice(0, 40);
    if (left < 0 || right > width) faults.push("beyond the page: " + name);
    if (node instanceof HTMLElement && node.scrollWidth > node.clientWidth + 1) faults.push("clipped: " + name);
    for (const text of [...node.childNodes].filter((child) => child instanceof Text)) {
      for (const match of text.data.matchAll(/\d\s(%|([nuµm]?s|[kMG]?B|records|lost)\b)/g)) {
        const range = new Range();
        range.setStart(text, match.index);
        range.setEnd(text, match.index + match[0].length);
        if (new Set([...range.getClientRects()].map((box) => box.top)).size > 1) faults.push("parted: " + text.data);
      }
    }
  }
  return faults;
})()"""


class Chromium:
    def __init__(self):
        program = shutil.which("chromium")
        if not program:
            raise Skip("no chromium on PATH; tools/dev/setup --optional installs it")
        self.profile = tempfile.mkdtemp(prefix="gyre-chromium-")
        flags = [*FLAGS, "--user-data-dir=" + self.profile, *(["--no-sandbox"] if os.geteuid() == 0 else [])]
        # Chromium reads descriptor 3 and writes descriptor 4.
        self.process = subprocess.Popen(
            ["sh", "-c", 'exec "$@" 3<&0 4>&1 </dev/null >/dev/null 2>&1', "sh", program, *flags, "about:blank"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0, start_new_session=True)
        self.unread, self.last_id, self.events = b"", 0, []

    def close(self):
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        shutil.rmtree(self.profile, ignore_errors=True)

    def receive(self):
        while b"\0" not in self.unread:
            check(select.select([self.process.stdout], [], [], 120)[0], "Chromium does not answer")
            part = self.process.stdout.read(1 << 20)
            check(part, "Chromium has ended")
            self.unread += part
        message, _, self.unread = self.unread.partition(b"\0")
        return json.loads(message)

    def call(self, method, session=None, **parameters):
        self.last_id += 1
        request = dict(id=self.last_id, method=method, params=parameters) | ({"sessionId": session} if session else {})
        self.process.stdin.write(json.dumps(request).encode() + b"\0")
        while (message := self.receive()).get("id") != self.last_id:
            self.events.append(message)
        check("error" not in message, f"{method}: {message}")
        return message["result"]


class Tab:
    def __init__(self, browser):
        self.browser = browser
        target = browser.call("Target.createTarget", url="about:blank")
        session = browser.call("Target.attachToTarget", flatten=True, **target)["sessionId"]
        self.call = functools.partial(browser.call, session=session)
        self.call("Runtime.enable")
        self.call("Log.enable")

    def go(self, url):
        self.call("Page.navigate", url=url)
        wait_until(lambda: self.evaluate("document.readyState") == "complete", "the page to load")

    def evaluate(self, expression):
        answer = self.call("Runtime.evaluate", expression=expression, returnByValue=True)
        check("exceptionDetails" not in answer, answer["result"].get("description"))
        return answer["result"].get("value")

    def texts(self, selector):
        return self.evaluate(f"[...document.querySelectorAll({json.dumps(selector)})].map((node) => node.innerText)")

    def await_text(self, selector, words):
        wait_until(lambda: any(words in text for text in self.texts(selector)), f"'{words}' in {selector}", seconds=60)

    def show_as(self, width, scheme="light"):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=800, deviceScaleFactor=1, mobile=True)
        self.call("Emulation.setEmulatedMedia", features=[dict(name="prefers-color-scheme", value=scheme)])

    def check_layout(self, name):
        backgrounds = set()
        for width, scheme in (320, "light"), (390, "dark"), (720, "dark"), (1200, "light"):
            self.show_as(width, scheme)
            if directory := os.environ.get("GYRE_SCREENSHOTS"):
                picture = self.call("Page.captureScreenshot", captureBeyondViewport=True)["data"]
                Path(directory, f"{name}-{width}.png").write_bytes(base64.b64decode(picture))
            check_equal(self.evaluate(LAYOUT_FAULTS), [], f"{name} at {width} px")
            backgrounds.add(self.evaluate("getComputedStyle(document.body).backgroundColor"))
        check_equal(len(backgrounds), 2, "backgrounds for light and dark")


_browsers = contextlib.ExitStack()


@functools.cache
def shared_tab():
    browser = Chromium()
    _browsers.callback(browser.close)
    return Tab(browser)


def close_shared_tab():
    _browsers.close()


@contextlib.contextmanager
def opened(url, expected_breaches=0):
    """Yields a tab. An uncaught exception or an unexpected breach of the page's security policy fails the case."""
    tab = shared_tab()
    tab.browser.events.clear()
    tab.show_as(1200)
    try:
        tab.go(url)
        yield tab
    finally:
        tab.go("about:blank")
    events = tab.browser.events
    check_equal([event for event in events if event["method"] == "Runtime.exceptionThrown"], [], "exceptions")
    breaches = [event for event in events if event["params"].get("entry", {}).get("source") == "security"]
    check(len(breaches) <= expected_breaches, breaches)
