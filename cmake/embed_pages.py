"""Writes the C++ source of src/server/admin/embedded_files.h: embed_pages.py OUTPUT FILE...

The files are named from the root of the tree, which is the working directory. Markdown becomes HTML, whose links lead to the route /manual.
"""

import html
import os
import re
import subprocess
import sys
from pathlib import Path

FRAME = """<!DOCTYPE html><html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>{title}</title>
<style>body {{ font: 16px/1.5 system-ui, sans-serif; max-width: 60em; margin: 2em auto; padding: 0 1em; color-scheme: light dark }}
pre {{ overflow-x: auto; padding: .7em; background: #8882 }} table {{ border-collapse: collapse }}
td, th {{ border: 1px solid #8886; padding: .2em .5em; text-align: left; vertical-align: top }}</style>
{body}</html>
"""


def text_of(markup: str) -> str:
    return html.unescape(re.sub(r"<[^>]+>", "", markup))


def with_anchor(heading: re.Match[str]) -> str:
    """Gives a heading the id that GitHub gives it."""
    anchor = re.sub(r"[^\w\- ]", "", text_of(heading[2]).lower()).replace(" ", "-")
    return f'<h{heading[1]} id="{anchor}">{heading[2]}</h{heading[1]}>'


def render(page: str, pages: list[str]) -> str:
    def relink(link: re.Match[str]) -> str:
        """A link to a file that the node lacks becomes plain text."""
        target = os.path.normpath(os.path.join(os.path.dirname(page), link[1]))
        return f'<a href="manual?page={target.removeprefix("docs/")}{link[2]}">{link[3]}</a>' if target in pages else link[3]

    body = subprocess.run(["cmark-gfm", "--extension", "table", page], stdout=subprocess.PIPE, encoding="utf-8", check=True).stdout
    body = re.sub(r"<h(\d)>(.*?)</h\1>", with_anchor, body)
    body = re.sub(r'<a href="(?!\w+:)([^"#]+)([^"]*)">(.*?)</a>', relink, body, flags=re.DOTALL)
    return FRAME.format(title=html.escape(text_of(body.partition("\n")[0])), body=body)


def main(output: str, *files: str) -> None:
    texts = {name: render(name, list(files)) if name.endswith(".md") else Path(name).read_text(encoding="utf-8") for name in files}
    rows = "".join(f'  if (path == "{name}") return R"embedded({text})embedded";\n' for name, text in texts.items())
    Path(output).write_text('#include "server/admin/embedded_files.h"\n\n'
                            "std::optional<std::string_view> metasrv::server::EmbeddedFile(std::string_view path) {\n"
                            f"{rows}  return std::nullopt;\n}}\n", encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
