"""The console's pages in headless Chromium. A page's time ends with the answer to the last request that it needs."""

import importlib
import json
import re
import time
import urllib.request
from typing import Any

from stopwatch import Stopwatch

QUIET_MS = 400  # less than any page waits before it asks again
# Counts the requests of a page, from before its first script.
COUNTER = """
window.asked = { open: 0, count: 0, first: 0, last: 0, failed: [] };
const send = fetch;
window.fetch = async (...request) => {
  asked.open++, asked.count++, asked.first ||= performance.now();
  try {
    const answer = await send(...request);
    await answer.clone().arrayBuffer();
    if (answer.status >= 500) asked.failed.push(request[0]);
    return answer;
  } finally {
    asked.open--, asked.last = performance.now();
  }
};
// A page that is left open would go on asking.
const later = setTimeout;
window.setTimeout = (work, ms) => (ms >= 1000 ? 0 : later(work, ms));
"""


def listed(dev: Any) -> list[str]:
    def script(name: str) -> str:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(dev.console_url + name) as answer:
            return str(answer.read().decode())

    places = re.findall(r'href="#/(\w*)"', script("main.js"))
    tabs = re.findall(r"{ path: '([\w-]*)', label", script("file_system.js"))
    return sorted({f"console #/{place}" for place in places} | {f"console #/file-systems/ID/{tab}" for tab in tabs})


def visit(watch: Stopwatch, browser: Any, name: str, place: str) -> None:
    def load() -> Any:
        browser.get(watch.dev.console_url + place)
        while not (asked := browser.execute_script(
                f"return asked.count && !asked.open && performance.now() - asked.last > {QUIET_MS} && asked")):
            time.sleep(0.1)
        return asked

    browser.get("about:blank")
    asked = watch.time(name, load)
    if asked["failed"]:
        raise RuntimeError(f"{name}: {asked['failed']}")
    watch.timings[name].wall_ms = asked["last"] - asked["first"]
    watch.timings[name].note = f"{asked['count']} requests"


def console(watch: Stopwatch, places: dict[str, str] | None = None) -> None:
    dev = watch.dev
    key = json.dumps({"id": dev.environment["AWS_ACCESS_KEY_ID"], "secret": dev.environment["AWS_SECRET_ACCESS_KEY"]})
    with importlib.import_module("browser").start_browser(dev.directory) as browser:
        browser.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": COUNTER})
        browser.get(dev.console_url + "main.js")
        browser.execute_script("sessionStorage.setItem('openefs-access-key', arguments[0])", key)
        for name, place in (places or {name: name.split()[1] for name in listed(dev)}).items():
            visit(watch, browser, name, place.replace("/ID", "/" + watch.big["FileSystemId"]))


PARTS = (console,)
