#!/usr/bin/python3
"""The release check and the long run in real git repositories, with short shell commands as their parts."""

import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
PROGRAM = """
import json, sys
import checks, parts
parts.RELEASE_CHECK = parts.LONG_RUN = [parts.Part(*each) for each in json.loads(sys.argv[1])]
sys.exit(checks.main(sys.argv[2], sys.argv[3:]))
"""


class Repository(unittest.TestCase):
    """Each of the parts a, b and c notes that it ran, and then runs the file of its name in build/, if there is one."""

    MINUTES = {"a": 10, "b": 30, "c": 10}

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="openefs-checks-")))
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_") and name != "CI"}
        self.environment |= {"PYTHONPATH": str(HERE), "GIT_CONFIG_GLOBAL": os.devnull}
        (self.root / "build").mkdir()
        (self.root / ".gitignore").write_text("/build/\n")
        self.git("init")
        self.first = self.commit("first")

    def git(self, *words):
        return subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *words], cwd=self.root,
                              env=self.environment, check=True, capture_output=True, text=True).stdout.strip()

    def commit(self, content):
        (self.root / "source").write_text(content)
        self.git("add", ".")
        self.git("commit", "-m", content)
        return self.git("rev-parse", "HEAD")[:12]

    def script(self, part, text):
        (self.root / "build" / part).write_text(text)

    def start(self, *words):
        parts = [(name, minutes, f"echo {name} >>build/ran; seed={{seed}}; ! test -e build/{name} || . build/{name}")
                 for name, minutes in self.MINUTES.items()]
        return self.enterContext(subprocess.Popen([sys.executable, "-c", PROGRAM, json.dumps(parts), self.COMMAND, *words], text=True,
                                                  cwd=self.root, env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))

    def finish(self, process, status, ran):
        output = process.communicate()[0]
        noted = self.root / "build/ran"
        self.assertEqual((process.returncode, "".join(noted.read_text().split()) if noted.exists() else ""), (status, ran), output)
        noted.unlink(missing_ok=True)
        return output

    def expect(self, status, ran, *words):
        return self.finish(self.start(*words), status, ran)


class ReleaseCheck(Repository):
    COMMAND = "release-check"

    def test_it_records_each_part_and_repeats_none_that_has_passed(self):
        self.assertIn(f"Every part has passed on {self.first}", self.expect(0, "abc"))
        self.assertRegex(self.expect(0, ""), rf"\nb +passed +\d+\.\d  {self.first}\n")
        self.commit("second")
        self.expect(0, "abc")

    def test_a_failure_does_not_stop_the_others_and_is_not_forgotten(self):
        self.script("b", "echo the cause; exit 3")
        output = self.expect(1, "abc")
        self.assertIn("the cause", output)
        log = output.split("\nb ")[1].splitlines()[0].split()[-1]
        self.assertEqual((self.root / log).read_text(), "the cause\n")
        self.assertIn("To do: ./do release-check b\n", self.expect(1, "", "--report"))
        self.script("b", "")
        self.assertRegex(self.expect(0, "b"), r"\nb +passed .* failed 1 of 2 runs\n")

    def test_after_a_fix_the_report_names_the_commit_of_each_result(self):
        self.script("b", "grep -q fixed source")
        self.expect(1, "abc")
        fixed = self.commit("fixed")
        self.expect(0, "b", "b")
        output = self.expect(0, "", "--report")
        self.assertRegex(output, rf"\na +passed .* {self.first}  1 behind\nb +passed .* {fixed}\n")
        self.assertIn(f"only on commits before {fixed}: a c\n", output)

    def test_a_newer_failure_hides_an_older_pass(self):
        self.script("b", "! grep -q broken source")
        self.expect(0, "abc")
        self.commit("broken")
        self.expect(1, "b", "b")
        self.commit("broken still")
        self.assertRegex(self.expect(1, "", "--report"), r"\nb +FAILED")

    def test_results_of_another_branch_do_not_count(self):
        self.commit("elsewhere")
        self.expect(0, "abc")
        self.git("checkout", self.first)
        self.assertEqual(self.expect(1, "", "--report").count("not run"), 3)

    def test_a_modified_tree_is_refused(self):
        for name in "new_test.cc", "source":
            (self.root / name).write_text("changed")
            self.assertIn(name, self.expect(1, ""))
            self.expect(1, "", "--report")
            self.commit("with " + name)

    def test_a_part_during_which_the_tree_changes_has_no_result(self):
        self.script("b", "echo more >>source")
        self.assertIn("the result of b is not recorded", self.expect(1, "ab"))
        self.git("checkout", "source")
        self.script("b", "git -c user.name=test -c user.email=test@localhost commit --allow-empty -m later")
        self.assertIn(f"HEAD is no longer {self.first}", self.expect(1, "b"))

    def test_it_resumes_after_an_interruption_and_runs_alone(self):
        os.mkfifo(self.root / "build/began")
        self.script("b", "sh -c 'echo; exec sleep 600' >build/began")
        process = self.start()
        with open(self.root / "build/began") as began:
            began.readline()
            other = self.start()
            self.assertIn("another release check or long run", other.communicate()[0])
            process.send_signal(signal.SIGTERM)
            self.assertEqual(began.read(), "")  # the part's own children have ended too
        self.finish(process, 130, "ab")
        self.script("b", "")
        self.expect(0, "bc")

    def test_seeds_follow_the_commit_and_a_skip_must_fail(self):
        self.script("a", "echo $seed $CI >build/seen")
        for content in "second", "third":
            commit = self.commit(content)
            self.expect(0, "a", "a")
            self.assertEqual((self.root / "build/seen").read_text(), f"{int(commit[:7], 16)} true\n")

    def test_a_result_that_was_cut_short_costs_only_its_part(self):
        self.expect(0, "abc")
        journal = self.root / "build/checks/release-check.jsonl"
        journal.write_text(journal.read_text()[:-20])
        self.assertIn(":3: not a result", self.expect(0, "c"))
        self.expect(0, "")

    def test_a_wrong_name_runs_nothing(self):
        self.assertIn("no part 'd'. The parts are: a b c", self.expect(2, "", "a", "d"))


class LongRun(Repository):
    COMMAND = "test-long"

    def recorded(self, *results):
        (self.root / "build/checks").mkdir()
        (self.root / "build/checks/test-long.jsonl").write_text("".join(
            json.dumps({"part": part, "commit": "0" * 40, "passed": passed, "seconds": 60 * minutes, "ended": 0, "log": ""}) + "\n"
            for part, passed, minutes in results))

    def test_without_a_budget_every_part_runs_also_in_a_modified_tree(self):
        (self.root / "source").write_text("changed")
        self.script("a", "false")
        output = self.expect(1, "abc")
        self.assertIn("Failed: a\n", output)
        self.assertIn(f"passed  {self.first}-modified", output)

    def test_the_parts_that_have_waited_longest_come_first(self):
        self.recorded(("c", True, 1), ("a", False, 1))
        self.assertRegex(self.expect(0, "", "--list"), r"\nb +30  never\nc +1  1970-01-01  passed .*\na +10 .*FAILED")
        self.expect(0, "bca", "--minutes", "60")

    def test_a_part_that_exceeds_the_budget_is_named(self):
        self.assertIn("need a larger budget: b\n", self.expect(0, "ac", "--minutes", "20"))
        self.expect(0, "bac", "--minutes", "31")

    def test_what_has_run_counts_against_the_budget(self):
        self.recorded(("a", True, 1), ("b", True, 1), ("c", True, 0))
        self.expect(0, "ac", "--minutes", "1")  # b alone would fit
        self.assertRegex(self.expect(0, "", "--list"), r"last run\nb ")

    def test_a_budget_in_which_nothing_fits_is_an_error(self):
        self.assertIn("no part fits into 5 minutes", self.expect(1, "", "--minutes", "5"))
        for wrong in "0", "nan", "soon":
            self.assertIn(wrong, self.expect(2, "", "--minutes", wrong))


if __name__ == "__main__":
    unittest.main()
