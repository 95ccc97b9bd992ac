"""Photograph the browser on the demo's incident. Usage: screenshot.py KAFSCK OUT.svg (needs tmux)."""

import io
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from rich.console import Console
from rich.text import Text

COLUMNS, ROWS = 110, 26

# Rich's own template loads a web font; this one needs no network.
TEMPLATE = """<svg xml:space="preserve" viewBox="0 0 {width} {height}" xmlns="http://www.w3.org/2000/svg">
<style>text {{ font: {char_height}px "DejaVu Sans Mono", Menlo, Consolas, monospace }}
{styles}</style>
<defs>{lines}</defs>{chrome}
<g transform="translate({terminal_x}, {terminal_y})">{backgrounds}{matrix}</g>
</svg>
"""


def capture(kafsck: str, work: str) -> str:
    def tmux(*args: str) -> str:
        return subprocess.check_output(["tmux", "-u", "-f", "/dev/null", "-S", f"{work}/socket", *args], cwd=work, encoding="utf-8")

    def wait_for(text: str) -> str:
        screen = ""
        for _ in range(60):
            time.sleep(0.5)
            before, screen = screen, tmux("capture-pane", "-e", "-p", "-N")
            if text in screen and screen == before:
                return screen
        sys.exit(f"the browser never showed {text!r}:\n{screen}")

    subprocess.check_output([kafsck, "demo", "--extract", "incident"], cwd=work)
    tmux("new-session", "-d", "-x", str(COLUMNS), "-y", str(ROWS), kafsck, "tui", "--theme", "dark", "incident")
    try:
        wait_for("LOST")
        tmux("send-keys", "Enter")
        wait_for("› unclean-demo-0")
        tmux("send-keys", "Enter")
        wait_for("all checked")
        tmux("send-keys", "95G")
        wait_for("offset 95 of")
        tmux("send-keys", "n")
        return wait_for("The leader lacks this record")
    finally:
        tmux("kill-session")


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as work:
        screen = capture(str(Path(sys.argv[1]).resolve()), work)
    console = Console(record=True, width=COLUMNS, file=io.StringIO())
    console.print(Text.from_ansi(screen.rstrip("\n")), no_wrap=True)
    console.save_svg(sys.argv[2], title="kafsck tui incident", code_format=TEMPLATE, unique_id="kafsck")


if __name__ == "__main__":
    main()
