"""tools/dev/linting in temporary git repositories, with the real linters that Debian has."""
import contextlib
import io
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, os.path.abspath("tools/dev/linting"))
import linters
from changes import changes_since, git, start_of_recent_work
from main import new_lines_pass
from units import covering_sources

CODE = "int a = 1;\nint b = 2;\nint c = 3;\n"


def write(path, text):
    Path(path).parent.mkdir(exist_ok=True)
    Path(path).write_text(text)


def commit(day=1):
    git("add", "--all")
    with mock.patch.dict(os.environ, GIT_COMMITTER_DATE=f"2020-01-{day:02}T12:00:00Z"):
        git("-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "--allow-empty", "-qmwork")
    return git("rev-parse", "HEAD").strip()


def new_lines(since="HEAD"):
    return {change.path: change.ranges for change in changes_since(since)}


class InRepository(unittest.TestCase):
    def setUp(self):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        for name in (".clang-format", ".clang-tidy"):
            shutil.copy(name, directory)
        self.enterContext(contextlib.chdir(directory))
        git("init", "--quiet", "--initial-branch=main")
        self.release = commit()

    def lint(self, passes, since="HEAD", files=()):
        with contextlib.redirect_stdout(io.StringIO()) as output:
            self.assertEqual(new_lines_pass(since, files, []), passes, repr(output.getvalue()))
        return output.getvalue()


class ChangesTest(InRepository):
    def test_committed_uncommitted_and_untracked_lines_are_new(self):
        write("a.cc", CODE)
        release = commit()
        write("a.cc", "int d;\n" + CODE)
        commit()
        write("a.cc", "int d;\n" + CODE + "int e;\n")
        write("a copy.cc", CODE)
        self.assertEqual(new_lines(release), {"a.cc": [(1, 1), (5, 5)], "a copy.cc": [(1, 3)]})

    def test_moved_file_with_rewritten_comments_keeps_its_old_lines(self):
        write("a.h", "// An old riddle.\n" * 20 + CODE)
        commit()
        os.remove("a.h")
        write("room/b.h", "// Plain words.\n" * 30 + CODE)
        self.assertEqual(new_lines(), {"room/b.h": [(1, 30)]})
        write("a.h", '#include "room/b.h"\n')
        self.assertEqual(new_lines(), {"a.h": [(1, 1)], "room/b.h": [(1, 30)]})

    def test_comments_includes_and_guards_are_not_code(self):
        text = '#ifndef A_H_\n#define A_H_\n#include <map>\nf("x://y");  // Old.\ng();  // NOLINT\n#endif  // A_H_\n'
        write("a.h", text)
        commit()
        for old, is_code in (("A", False), ("map", False), ("Old", False), ("y", True), ("NOLINT", True)):
            write("a.h", text.replace(old, "B"))
            self.assertEqual(changes_since("HEAD")[0].alters_code(), is_code, old)

    def test_recent_work_starts_two_days_before_head_but_not_before_the_release(self):
        old, recent, _ = commit(7), commit(9), commit(10)
        self.assertEqual(start_of_recent_work(self.release), old)
        self.assertEqual(start_of_recent_work(recent), recent)


class QuickLintersTest(InRepository):
    def test_only_new_lines_have_findings(self):
        write("a.cc", "int  a;\n\nint b;\n")
        write("script", "#!/bin/sh\nls $1\n")
        commit()
        write("a.cc", "int  a;\n\nint b;\nint  c;\n")
        write("script", "#!/bin/sh\nls $1\nls $2\n")
        output = self.lint(False)
        self.assertRegex(output, r"(?s)a\.cc:4:.*script:3:")
        self.assertNotRegex(output, r"a\.cc:1:|script:2:")

    def test_ruff_findings_count_in_new_lines_and_syntax_errors_anywhere(self):
        write("a.py", "import os\n")
        commit()
        write("a.py", "import os\nimport re\n")
        # The tests run without PyPI, and so without ruff.
        report = [{"filename": os.path.abspath("a.py"), "location": {"row": row}, "code": code, "message": "no"}
                  for row, code in ((1, "F401"), (2, "F401"), (1, "invalid-syntax"))]
        with mock.patch("linters.run", return_value=subprocess.CompletedProcess([], 1, json.dumps(report))):
            self.assertEqual(linters.ruff(changes_since("HEAD")), ["a.py:2: no [F401]", "a.py:1: no [invalid-syntax]"])

    def test_only_new_python_outside_tests_needs_types(self):
        write("old.py", "a = 1\n")
        commit()
        for path in ("old.py", "new.py", "new_test.py", "tests/new.py"):
            write(path, "b = 2\n")
        self.assertEqual([change.path for change in changes_since("HEAD") if linters.needs_types(change)], ["new.py"])

    def test_linter_that_cannot_work_fails_the_lint(self):
        write(".clang-tidy", "NoSuchKey: 1\n")
        write("a.cc", CODE)
        self.assertIn("clang-tidy failed", self.lint(False))


class TidyTest(InRepository):
    def test_only_recent_lines_of_the_given_files_are_tidied(self):
        write("a.cc", "int* a = 0;\n")
        commit(5)
        write("a.cc", "int* a = 0;\nint* b = 0;\n")
        write("b.cc", "int* c = 0;\n")
        commit(10)
        output = self.lint(False, self.release, ["a.cc"])
        self.assertIn("a.cc:2:", output)
        self.assertNotRegex(output, r"a\.cc:1:|b\.cc")

    def test_checks_of_the_main_file_see_every_source_of_a_unit(self):
        write("a.cc", CODE)
        write("b.cc", "int F() {\n  int* p = nullptr;\n  return *p;\n}\n")
        write("c.cc", "#ifndef X\n#ifndef X\n#endif\n#endif\n")
        output = self.lint(False)
        self.assertIn("a.cc and 2 more", output)
        self.assertRegex(output, r"b\.cc:3:.*NullDereference")
        self.assertRegex(output, r"c\.cc:2:.*redundant-preprocessor")

    def test_sources_with_clashing_names_are_tidied_apart(self):
        for path in ("a.cc", "b.cc"):
            write(path, "static int* same = 0;\n")
        output = self.lint(False)
        self.assertRegex(output, r"(?s)a\.cc:1:.*b\.cc:1:")
        self.assertNotIn("redefinition", output)

    def test_joining_causes_no_findings(self):
        for path in ("a.cc", "b.cc"):
            write(path, "extern int shared;\nint main() {}\nnamespace {\nint same;\n}  // namespace\n")
        self.assertIn("a.cc and 1 more", self.lint(True))

    def test_compile_error_in_an_old_line_fails(self):
        write("a.cc", "int a;\nint b = a;\n")
        commit()
        write("a.cc", "int c;\nint b = a;\n")
        self.assertIn("undeclared identifier", self.lint(False))

    def test_header_is_covered_by_one_source_or_by_itself(self):
        for path in ("other.cc", "used.cc"):
            write(path, '#include "used.h"\n')
        commit()
        write("used.h", "inline int* a = 0;\n")
        write("lone.h", "inline int* b = 0;\n")
        self.assertEqual(covering_sources(["used.h"]), ["used.cc"])
        self.assertEqual(covering_sources(["used.h", "other.cc"]), ["other.cc"])
        self.assertRegex(self.lint(False), r"(?s)lone\.h:1:.*used\.h:1:")


if __name__ == "__main__":
    unittest.main()
