# mypy: disable-error-code="import-not-found"
"""Open reports in Chromium. With KAFSCK_PICTURE=docs/report.png, also renew the README's picture."""

import collections
import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

from playwright.sync_api import sync_playwright

BUSY = Path(__file__).resolve().parents[2] / "testdata/fixtures/busy.tar.zst"
OFFLINE = ["--disable-gpu", "--disable-quic", "--disable-background-networking", "--disable-component-update", "--disable-sync"]
LAPTOP, PHONE = {"width": 1280, "height": 720}, {"width": 390, "height": 844}


def rename_in_log(path: Path, old: str, new: str) -> None:
    """Replace a name by one of the same length, and correct the CRC-32C of each batch."""
    table = list(range(256))
    for _ in range(8):
        table = [(n >> 1) ^ (0x82F63B78 * (n & 1)) for n in table]
    data, start = bytearray(path.read_bytes().replace(old.encode(), new.encode())), 0
    while start < len(data):
        end, crc = start + 12 + int.from_bytes(data[start + 8 : start + 12], "big"), 0xFFFFFFFF
        for byte in data[start + 21 : end]:
            crc = table[(crc ^ byte) & 0xFF] ^ (crc >> 8)
        data[start + 17 : start + 21] = (crc ^ 0xFFFFFFFF).to_bytes(4, "big")
        start = end
    path.write_bytes(data)


def rows(page: Any, table: str) -> list[list[str]]:
    return list(page.locator(f"#{table} tbody tr:visible").evaluate_all("rows => rows.map(r => [...r.cells].map(c => c.innerText))"))


def number(cell: str) -> int:
    return int(cell.removesuffix(" internal").removesuffix("+").replace(",", ""))


def cell_of(name: str, records: int, at_least: bool = False) -> str:
    """Format a count as the tables do, which mark the records of Kafka's own topics."""
    count = f"{records:,}+" if at_least else f"{records:,}"
    return f"{count} internal" if records and name.startswith("__") else count


class ReportPage(unittest.TestCase):
    work: Path
    browser: Any

    @classmethod
    def setUpClass(cls) -> None:
        root = tempfile.mkdtemp()
        cls.addClassCleanup(shutil.rmtree, root)
        subprocess.run(["tar", "--zstd", "-xf", BUSY, "-C", root], check=True)
        cls.work = Path(root, "busy")
        playwright = sync_playwright().start()
        cls.addClassCleanup(playwright.stop)
        cls.browser = playwright.chromium.launch(executable_path=os.environ.get("CHROMIUM") or shutil.which("chromium"), args=OFFLINE)
        cls.addClassCleanup(cls.browser.close)

    def kafsck(self, code: int, *args: str) -> str:
        done = subprocess.run([os.environ["KAFSCK"], *args], cwd=self.work, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout

    def open(self, stage: str, code: int = 3, script: bool = True) -> Any:
        """Open a stage's report. The test fails if the page requests or logs anything."""
        file = self.work / f"{stage}.html"
        if not file.exists():
            self.kafsck(code, "report", stage, "--out", file.name)
        self.assertLess(file.stat().st_size, 2 << 20)
        page = self.browser.new_page(viewport=LAPTOP, java_script_enabled=script)
        events: list[str] = []
        page.on("request", lambda request: events.append(request.url))
        for name in ("console", "pageerror"):
            page.on(name, lambda event: events.append(str(event)))
        self.addCleanup(self.assertEqual, events, [file.as_uri()])
        self.addCleanup(page.close)
        page.goto(file.as_uri())
        return page

    def test_numbers_equal_loss_json_without_javascript(self) -> None:
        lines = [json.loads(line) for line in self.kafsck(3, "loss", "--json", "incident").splitlines()]
        losses = [line for line in lines if line["type"] == "loss"]
        page = self.open("incident", script=False)
        self.assertEqual([page.inner_text("h1")], [line["headline"] for line in lines if line["type"] == "verdict"])
        for table in ("partitions", "topics"):
            want: dict[str, list[int]] = collections.defaultdict(lambda: [0, 0])
            may_be_more = set()
            for loss in losses:
                name = loss["partition"] if table == "partitions" else loss["partition"].rpartition("-")[0]
                if loss.get("more"):
                    may_be_more.add(name)
                counts = want[name]
                records = loss["dataRecords"] - loss["abortedRecords"]
                counts[0] += records
                counts[1] += records if loss["heldBy"] else 0
            cells = {name: [cell_of(name, lost, name in may_be_more), cell_of(name, held)] for name, (lost, held) in want.items()}
            self.assertEqual({r[0]: r[1:3] for r in rows(page, table) if r[1] not in ("0", "?")}, cells)
        crashed = {line["partition"] for line in lines if line["type"] == "crash" and line["undetermined"]}
        self.assertEqual({r[0] for r in rows(page, "partitions") if r[1] == "?"}, crashed)
        readers = {(group["group"], loss["partition"]) for loss in losses for group in loss["groups"]}
        self.assertTrue(readers)
        self.assertCountEqual([(r[0], r[1]) for r in rows(page, "groups")], readers)
        self.assertEqual(page.locator("#replicas svg:has(.lost)").count(), len({loss["partition"] for loss in losses}))
        page.click("#p0 details summary")
        self.assertIn("high watermark", page.inner_text("#p0 dl"))

    def test_sort_filter_and_print(self) -> None:
        page = self.open("incident")
        listed = rows(page, "partitions")
        lost = [number(r[1]) for r in listed if r[1] != "?"]
        self.assertTrue(any(r[1].endswith(" internal") for r in listed))
        for descending in (False, True):
            page.click("#partitions th:nth-child(2) button")
            self.assertEqual([number(r[1]) for r in rows(page, "partitions") if r[1] != "?"], sorted(lost, reverse=descending))
        page.get_by_label("Filter partitions").fill("Orders-1")
        self.assertCountEqual([r[0] for r in rows(page, "partitions")], ["orders-1", "orders-10", "orders-11"])
        page.get_by_role("link", name="orders-10").click()
        self.assertEqual(page.locator("#replicas svg:visible").count(), 1)
        page.get_by_label("Filter partitions").fill("")
        page.emulate_media(media="print")
        page.evaluate("dispatchEvent(new Event('beforeprint'))")
        self.assertEqual(page.locator("#replicas svg:visible").count(), len(listed))
        self.assertTrue(page.locator(".table:visible").evaluate_all("all => all.every(t => t.scrollHeight <= t.clientHeight + 1)"))

    def test_first_screen(self) -> None:
        for stage, code, word in (("incident", 3, "LOST"), ("healthy-frozen", 0, "OK")):
            page = self.open(stage, code)
            self.assertEqual(page.inner_text("h1 .badge"), word)
            for size in (LAPTOP, PHONE):
                page.set_viewport_size(size)
                box = page.locator(".answers").bounding_box()
                self.assertLess(box["y"] + box["height"], size["height"])
                self.assertLessEqual(page.evaluate("document.documentElement.scrollWidth"), size["width"])
            if stage == "incident" and (picture := os.environ.get("KAFSCK_PICTURE")):
                page.set_viewport_size({"width": 1120, "height": 720})
                bottom = page.evaluate("Math.ceil(document.querySelector('figure').getBoundingClientRect().bottom)")
                page.set_viewport_size({"width": 1120, "height": bottom + 6})
                page.screenshot(path=picture)

    def test_only_the_page_scrolls(self) -> None:
        page = self.open("incident")
        boxes = page.locator("#notices, #replicas, .table:visible")
        self.assertTrue(boxes.evaluate_all("all => all.every(e => e.scrollHeight <= e.clientHeight + 1)"))

    def test_long_lists_fold(self) -> None:
        listed = len(rows(self.open("incident"), "partitions"))
        html = (self.work / "incident.html").read_text()
        doubled = re.sub(r'(?s)(id="partitions">.*?<tbody>)(.*?)(</tbody>)', r"\1\2\2\3", html, count=1)
        (self.work / "long.html").write_text(doubled)
        page = self.open("long")
        self.assertEqual(len(rows(page, "partitions")), 50)
        page.get_by_role("button", name=f"Show all {2 * listed}").click()
        self.assertEqual(len(rows(page, "partitions")), 2 * listed)

    def test_tables_fit_a_phone(self) -> None:
        page = self.open("incident")
        page.set_viewport_size(PHONE)
        for table in ("groups", "topics", "partitions"):
            box = page.locator(f"#{table} td:last-child").first.bounding_box()
            self.assertLessEqual(box["x"] + box["width"], PHONE["width"], table)

    def test_divergence_mark_crosses_no_title(self) -> None:
        page = self.open("incident")
        edges = "all => all.map(e => [e.getBBox().y, e.getBBox().y + e.getBBox().height])"
        marks, titles = (page.locator(f"#p0 svg {shape}").evaluate_all(edges) for shape in (".fork", "text:not(.mid)"))
        self.assertTrue(marks)
        self.assertEqual([(m, t) for m in marks for t in titles if m[0] < t[1] and t[0] < m[1]], [])

    def test_markup_in_names_stays_text(self) -> None:
        group, transaction, folder = "<img a>", "<img src=x a>", "\"'><img src=y onerror=console.log(1)>"
        stage = self.work / "markup"
        shutil.copytree(self.work / "incident", stage)
        for topic, old, new in (("__consumer_offsets", "billing", group), ("__transaction_state", "ledger-writer", transaction)):
            for log in stage.glob(f"*/{topic}-*/*.log"):
                rename_in_log(log, old, new)
        (stage / "broker-1").rename(stage / folder)
        page = self.open("markup")
        for name in (group, transaction, folder):
            self.assertTrue(name in page.text_content("main"), name)
        self.assertEqual(page.locator("img, [onerror]").count(), 0)
        self.kafsck(3, "report", "markup", "--out", "markup.md")
        ticket = (self.work / "markup.md").read_text()
        self.assertIn(r"\<img a\>", ticket)
        self.assertNotRegex(ticket, r"[^\\]<img")


if __name__ == "__main__":
    unittest.main()
