#!/usr/bin/python3
"""The real linters on a small repository without commits."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
import unittest.mock
from pathlib import Path

import selection

HERE = Path(__file__).resolve().parent


class LintTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="openefs-lint-")))
        subprocess.run(["git", "init", "--quiet", self.root], check=True)
        for name in (".clang-tidy", ".gitignore"):
            shutil.copy(HERE.parent.parent / name, self.root)
        self.write(selection.EXEMPT_LIST, "")
        command = f"clang++ -I{self.root} -Xclang -include-pch -Xclang absent.pch -c unity.cxx"
        self.write("build/lint/cmake/compile_commands.json", json.dumps([{"command": command}]))

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def lint(self, status, *files):
        done = subprocess.run([sys.executable, HERE / "lint.py", *files], cwd=self.root, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def test_each_linter_rejects_a_bad_file_and_accepts_its_fix(self):
        python, node = "#!/usr/bin/env python3\n", "#!/usr/bin/env node\n"
        cases = [
            ("tests/a_test.cc", "int* a = 0;", "int* a = nullptr;", "modernize-use-nullptr"),
            ("common/unused.h", "int b = 1;", "inline int b = 1;", "misc-definitions-in-headers"),
            ("tests/tool.c", "int f(int x) { return x - x; }", "int f(int x) { return x; }", "misc-redundant-expression"),
            ("deploy/script", "#!/bin/sh\necho $1", '#!/bin/sh\necho "$1"', "SC2086"),
            ("tests/sourced.sh", "cd a", "cd a || exit", "SC2164"),
            ("tests/a_test.py", "import os", "def untyped(x): pass", "imported but unused"),
            ("bench/report", python + "def f(x): pass", python + "def f(x: int) -> None: pass", "no-untyped-def"),
            ("control/api/console/page.js", "process.exit();", "document.body?.remove();", "no-undef"),
            ("tests/client", node + "document.close();", node + "process.exit();", "no-undef"),
        ]
        for name, bad, _, _ in cases:
            self.write(name, bad + "\n")
        output = self.lint(1)
        self.assertIn("failed: shellcheck, pyflakes, mypy, eslint, clang-tidy (C), clang-tidy (C++)", output)
        for name, _, good, finding in cases:
            self.assertRegex(output, f"{name}\n?.*{finding}")
            self.write(name, good + "\n")
        self.lint(0)

    @unittest.skipUnless(shutil.which("micromamba"), "actionlint cannot be installed without micromamba")
    def test_a_workflow_is_checked(self):
        workflow = "on: push\njobs:\n  test:\n    runs-on: ubuntu-24.04\n    steps:\n      - %s: ./do test\n"
        self.write(".github/workflows/a.yml", workflow % "runs")
        self.assertRegex(self.lint(1), r"(?s)a\.yml:6.*failed: actionlint")
        self.write(".github/workflows/a.yml", workflow % "run")
        self.lint(0)

    def test_an_exemption_follows_a_move_but_not_a_copy(self):
        old = self.write("old.sh", "cd a\n")
        self.write(selection.EXEMPT_LIST, f"{selection.fingerprint(old)} old.sh\n")
        self.lint(0)
        self.lint(1, "old.sh")
        copy = self.write("renamed.sh", "cd a\n")
        self.lint(1)
        old.unlink()
        self.lint(0)
        self.write("moved/old.sh", "cd edited\n")
        self.lint(1)
        copy.unlink()
        self.lint(0)

    def test_a_clean_result_is_cached_until_an_included_header_changes(self):
        self.enterContext(unittest.mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.root / "cache")))
        for expected in "0 cached, 1 to check", "1 cached, 0 to check":
            self.setUp()  # another checkout
            self.write("inner.h", "using Handle = int;\nint* not_asked_for = 0;\n")
            self.write("outer.h", '#include "inner.h"\n')
            self.write("a.cc", '#include "outer.h"\nHandle handle = 0;\n')
            self.assertIn(expected, self.lint(0, "a.cc"))
        self.write("inner.h", "using Handle = int*;\n")
        for _ in range(2):
            self.assertIn("modernize-use-nullptr", self.lint(1, "a.cc"))

    def test_equal_private_names_pass_and_compile_errors_do_not(self):
        for name in ("a.cc", "b.cc"):
            self.write(name, "namespace { int same; }\n")
        self.lint(0)
        self.write("c.cc", "Unknown c;\n")
        self.assertIn("unknown type name", self.lint(1))

    def test_a_wrong_argument_is_named(self):
        self.assertIn("absent.cc is not a file", self.lint(2, "absent.cc"))
        self.assertIn(".gitignore is not C", self.lint(2, ".gitignore"))


if __name__ == "__main__":
    unittest.main()
