"""Checks that the manual's links, commands, metrics and runbooks agree with the source tree, the package and the programs."""

import contextlib
import functools
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness import BIN, ClusterTest, metactl, wait_for
from manual import DOCS, blocks_of, shows

ROOT = DOCS.parent
FLAG = r"(?<![\w-])--[a-z][\w-]*"


def prose_of(page):
    """Returns the text of a Markdown page without its fenced code blocks."""
    return re.sub(r"^ *```.*?^ *```$", "", page.read_text(), flags=re.MULTILINE | re.DOTALL)


def anchors_of(page):
    return {re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in re.findall(r"^#+ (.*)", prose_of(page), re.MULTILINE)}


def broken_links(pages):
    for page in pages:
        for path, anchor in re.findall(r"\]\((?!\w+:)([^)#\s]*)(?:#([^)]*))?\)", prose_of(page)):
            target = page.parent / path if path else page
            if not target.exists() or (anchor and anchor not in anchors_of(target)):
                yield f"{page}: {path}#{anchor}"


@functools.cache
def help_of(program, *command):
    return subprocess.run([Path(BIN, program), *command, "--help"], capture_output=True, text=True, check=True).stdout


def commands_of(program, *command):
    return re.findall(r"^  ([a-z][\w-]*)  +\S", help_of(program, *command), re.MULTILINE)


def flags_of(program, *command):
    return set(re.findall(FLAG, " ".join(re.findall(r"^ +(-\S+)", help_of(program, *command), re.MULTILINE))))


def unknown_words(text):
    """Yields each command or flag that `text` passes to one of the programs and that this program does not have."""
    for program, arguments in re.findall(r"(?<![\w/.-])(databend-meta(?:ctl)?) (?:-c \S+ )?([^`|;&>)\n]*)", text):
        command = []
        for word in arguments.split():
            if word.startswith("-") or not commands_of(program, *command):
                break
            if word not in commands_of(program, *command):
                yield word
                break
            command.append(word)
        yield from set(re.findall(FLAG, arguments)) - flags_of(program, *command)


def code_of(page):
    """Returns the shell commands in a Markdown page, without the lines that run other tools such as systemctl."""
    blocks = re.findall(r"^ *```(?:sh|console)?\n(.*?)^ *```$", page.read_text(), re.MULTILINE | re.DOTALL)
    spans = re.findall(r"`(databend-meta[^`]*)`", prose_of(page))
    return "\n".join(line for line in "".join(blocks).splitlines() + spans if not re.search("systemctl|journalctl|kubectl|helm|tar ", line))


class Links(unittest.TestCase):
    def test_every_link_in_the_tree_leads_to_a_file_and_a_heading(self):
        pages = [*ROOT.glob("*.md"), *(page for top in "bench docs fuzz packaging sim src tests".split()
                                       for page in (ROOT / top).rglob("*.md") if "node_modules" not in page.parts)]
        self.assertEqual([], list(broken_links(pages)))

    def test_every_link_in_the_package_leads_to_a_file_and_a_heading(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run([ROOT / "packaging/install_docs.py", directory], check=True)
        self.assertIn("](../proto/meta.proto)", (directory / "reference/grpc-api.md").read_text())
        self.assertEqual([], list(broken_links(directory.rglob("*.md"))))

    def test_a_missing_file_or_heading_is_reported(self):
        page = Path(self.enterContext(tempfile.TemporaryDirectory()), "page")
        page.write_text("# A `title`\n[a](#a-title) [b](page#other) [c](gone)\n")
        self.assertEqual([f"{page}: page#other", f"{page}: gone#"], list(broken_links([page])))

    def test_the_index_lists_every_page(self):
        listed = {(DOCS / path).resolve() for path in re.findall(r"\]\((.*?)\)", (DOCS / "OPERATIONS.md").read_text())}
        self.assertEqual({DOCS / "OPERATIONS.md"}, set(DOCS.rglob("*.md")) - set(DOCS.glob("decisions/0*")) - listed)

    def test_every_alert_links_to_a_runbook_of_its_own(self):
        rules = (ROOT / "packaging/monitoring/rules.yml").read_text()
        alerts = [name.lower() for name in re.findall(r"- alert: (\w+)", rules)]
        self.assertEqual(alerts, re.findall(r"runbook_url: .*[/=]recover/runbooks\.md#(\w+)", rules))
        self.assertEqual({*alerts, "runbooks-of-the-alerts"}, anchors_of(DOCS / "recover/runbooks.md"))


class ShownOutput(unittest.TestCase):
    def test_ids_times_sizes_and_omitted_text_may_differ(self):
        self.assertTrue(shows("Wrote 15 KiB at 2027-01-07T21:49:52.954Z.\n…\nhistory 91c1f2a5  by …\n",
                              "Start\nWrote 6003 bytes at 2028-11-30T01:00:00.001Z.\nmore\nhistory abcdefab by root\n"))

    def test_other_words_another_order_or_another_number_of_members_do_not_match(self):
        for block in ("Ready: 2 members\n", "Ready: 3 nodes\n", "Ready:\n", "done\nReady: 3 members\n"):
            with self.subTest(block):
                self.assertFalse(shows(block, "Ready: 3 members\ndone\n"))


class Commands(unittest.TestCase):
    def test_the_programs_have_every_command_and_flag_that_a_page_uses(self):
        for page in (ROOT / "README.md", *DOCS.rglob("*.md")):
            with self.subTest(page.name):
                self.assertEqual([], list(unknown_words(code_of(page))))

    def test_init_prints_the_commands_of_the_guide_for_each_host(self):
        with tempfile.TemporaryDirectory() as directory, contextlib.chdir(directory):
            printed = metactl("init", "meta-a", "meta-b").stdout
        for_one_host = re.search(r"^ *tar .*enable --now databend-meta\n", blocks_of("deploy/cluster.md")[1], re.MULTILINE | re.DOTALL)[0]
        self.assertTrue(shows(f"(\nset -e\n{for_one_host.replace('$host', 'meta-a')}{for_one_host.replace('$host', 'meta-b')})\n", printed), printed)

    def test_a_misspelt_command_or_flag_is_reported(self):
        text = "databend-metactl backup verify --max-ago 1h\ndatabend-metactl -c file member lost\ndatabend-meta --leave-by a:1"
        self.assertEqual(["--max-ago", "lost", "--leave-by"], list(unknown_words(text)))

    def test_the_reference_has_exactly_the_commands_and_flags_of_the_tool(self):
        text = "".join((DOCS / "reference" / name).read_text() for name in ("metactl.md", "history.md"))
        table = re.search(r"## 2\. Commands(.*?)\n## ", text, re.DOTALL)[1]
        flags = flags_of("databend-metactl")
        for command in commands_of("databend-metactl"):
            self.assertRegex(table, f"`{command}[ `]")
            flags = flags.union(*(flags_of("databend-metactl", command, *below)
                                  for below in [(), *((name,) for name in commands_of("databend-metactl", command))]))
        self.assertEqual(flags, set(re.findall(FLAG, re.sub(r"\]\(.*?\)", "", text))))


class Metrics(ClusterTest):
    def test_the_reference_has_every_metric_of_a_node_and_none_that_the_server_lacks(self):
        first = self.node(1, single=True).start("--backup-url", self.path("archive")).wait_ready()
        self.node(2, join=[f"localhost:{first.raft}"]).start().wait_ready()
        first.put("k", "v")
        wait_for("a full backup", lambda: first.cluster_status()["archive"]["full_backup_age_seconds"] is not None)
        exported = {name.removesuffix("_total") for name in re.findall(r"# TYPE (metasrv_\w+)", first.http("/v1/metrics")[1])}
        tables = re.findall(r"^### [\d.]+ `(metasrv_\w+)\*`(.*?)(?=^#)", (DOCS / "reference/administration.md").read_text(), re.MULTILINE | re.DOTALL)
        documented = {prefix + name: name for prefix, table in tables for cell in re.findall(r"^\| (`.*?) \|", table, re.MULTILINE)
                      for name in re.findall(r"`(\w+)", cell)}
        self.assertEqual(set(), exported - set(documented))
        # A metric with labels is exported only after its first event, so the test looks for its name in the binary. The server builds some names from
        # a prefix and a suffix, so the prefix is removed first.
        program = Path(BIN, "databend-meta").read_bytes()
        self.assertEqual([], [full for full, name in documented.items()
                              if full not in exported and re.sub("^network_(snapshot_(send|recv)_)?", "", name).encode() not in program])


if __name__ == "__main__":
    unittest.main()
