"""tools/dev/linting/pages.py on the pages of temporary git repositories."""
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SCRIPT = os.path.abspath("tools/dev/linting/pages.py")


class PagesTest(unittest.TestCase):
    def findings(self, files):
        with tempfile.TemporaryDirectory() as tree:
            subprocess.run(["git", "init", "-q", tree], check=True)
            for name, text in files.items():
                Path(tree, name).parent.mkdir(parents=True, exist_ok=True)
                Path(tree, name).write_text(text)
            result = subprocess.run([sys.executable, "-B", SCRIPT], cwd=tree, capture_output=True, text=True)
        self.assertEqual(result.returncode, 1 if result.stderr else 0)
        return [line.removeprefix("lint: ") for line in result.stderr.splitlines()]

    def test_links_to_files_folders_and_headings_pass(self):
        self.assertEqual(self.findings({
            "a.md": "# Top\n[`b`](docs/b.md#the-brokers-log_io) [c](docs/b.md#twice-1) [d](docs/) [e](docs/x.h#L3)\n",
            "docs/b.md": "# The [broker's](../a.md#top) `log_io`?\n## Twice\n## Twice\n[f](#twice) [g](https://h/i)\n",
            "docs/x.h": ""}), [])

    def test_a_missing_file_is_named_with_its_line(self):
        self.assertEqual(self.findings({"docs/a.md": "```\ncode\n```\n[two\nlines](../gone.md)\n"}),
                         ["docs/a.md:5: the link's target gone.md does not exist"])

    def test_a_comment_in_a_code_block_is_no_heading(self):
        self.assertEqual(self.findings({"a.md": "[b](#note)\n```sh\n# note\n```\n"}),
                         ["a.md:1: a.md has no heading for #note"])

    def test_code_holds_no_links(self):
        self.assertEqual(self.findings({"a.md": "`[&](int)`\n```cpp\n[](auto) {}\n```\n"}), [])

    def test_the_index_must_list_every_decision(self):
        folder = "engine/docs/decisions/"
        self.assertEqual(self.findings({folder + "README.md": "[1](1.md)", folder + "1.md": "", folder + "2.md": ""}),
                         [folder + "README.md: add a row for 2.md"])

    def test_copies_of_a_named_program_must_be_equal(self):
        block = "```cpp hello.cc\nint a;\n```\n"
        self.assertEqual(self.findings({"a.md": block, "b.md": block, "c.md": block.replace("a;", "c;")}),
                         ["c.md: the block 'cpp hello.cc' differs from its copy in a.md"])


if __name__ == "__main__":
    unittest.main()
