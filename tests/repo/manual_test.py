#!/usr/bin/env python3
"""Checks the manual's links, commands and flags, and the references to it in other files.

usage: manual_test.py OPENEFS_BINARY
"""

import functools
import pathlib
import re
import subprocess
import sys
import unittest

THIS_FILE = pathlib.Path(__file__).resolve()
ROOT = THIS_FILE.parents[2]
DOCS = ROOT / "docs"
FOLDERS = ".ci bench cli cmake common control csi datastore deploy docs host metadata proto replication server tests".split()
GENERATED = {"__pycache__", "node_modules"}
FENCED = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.M | re.S)
FLAG = re.compile(r"(?<![\w-])--[a-z][a-z0-9-]*")
OPENEFS = ""


@functools.cache
def files():
    """The text of every source file and page, by path."""
    paths = [*ROOT.glob("*.md"), ROOT / "do", ROOT / "CMakeLists.txt"]
    paths += [path for folder in FOLDERS for path in (ROOT / folder).rglob("*") if not GENERATED & set(path.parts)]
    return {path: path.read_text("utf-8", "replace") for path in paths if path.is_file() and path != THIS_FILE}


def pages():
    return {path: text for path, text in files().items() if path.suffix == ".md"}


def anchors(text):
    headings = re.findall(r"^#+ (.*)", FENCED.sub("", text), re.M)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def links(page, text):
    """Each relative link as (path, anchor)."""
    for name, anchor in re.findall(r"\]\((?!\w+:)([^)#]*)#?([^)]*)\)", FENCED.sub("", text)):
        yield (page.parent / name).resolve() if name else page, anchor


def broken_links(page, text):
    return [f"{target}#{anchor}" for target, anchor in links(page, text)
            if not target.exists() or (anchor and anchor not in anchors(files().get(target, "")))]


def broken_references(text):
    """Pages that are named by their path in the repository or package, and decisions named by number."""
    patterns = re.findall(r"(?:\bdocs|share/doc/openefs)/([\w/-]+\.md)", text)
    patterns += [f"decisions/{number}-*" for number in re.findall(r"\b[Dd]ecision[\s/#]+(\d{4})\b", text)]
    return [pattern for pattern in patterns if not any(DOCS.glob(pattern))]


@functools.cache
def help_text(*command):
    return subprocess.check_output([OPENEFS, *command, "--help"], text=True)


@functools.cache
def interface(*command):
    """The subcommands and the flags that a command's help lists."""
    options, _, subcommands = help_text(*command).partition("\nSubcommands:\n")
    flags = FLAG.findall(" ".join(re.findall(r"^ {2,6}(-\S+)", options, re.M)))
    return re.findall(r"^  ([a-z][a-z-]*)", subcommands, re.M), flags


def leaf_commands(*command):
    below = interface(*command)[0]
    return [leaf for name in below for leaf in leaf_commands(*command, name)] if below else [command]


def inline_code(text):
    return [" ".join(span.split()) for span in re.findall(r"`([^`]+)`", FENCED.sub("", text))]


def command_lines(text, short_forms=False):
    """The arguments of each openefs command shown. A short form, such as `fs list`, omits the program's name."""
    text = text.replace("\\\n", " ")
    lines = re.findall(r"^    .*", FENCED.sub("", text), re.M)
    for language, block in FENCED.findall(text):
        if language in ("", "sh"):
            lines += block.splitlines()
        elif language == "console":
            lines += re.findall(r"^ *\$ (.*)", block, re.M)
    groups = tuple(name + " " for name in interface()[0] if short_forms and interface(name)[0])
    lines += ["openefs " + span if span.startswith(groups) else span for span in inline_code(text)]
    for line in lines:
        for part in re.split(r"&&|[;|]", line.split(" #")[0]):
            if found := re.match(r"\s*(?:\$ |sudo (?:-u \w+ )?|deploy/lab )?(?:\S*cli/)?openefs (.*)", part):
                yield found[1].split()


def unknown_words(arguments):
    command = []
    for word in arguments:
        below = interface(*command)[0]
        if not below or not word[0].islower():
            break
        if word not in below:
            return [word]
        command.append(word)
    return [flag for flag in FLAG.findall(" ".join(arguments)) if flag not in interface(*command)[1]]


def is_for_users(page):
    return page.parent in (DOCS / "users", DOCS / "operators")


class ManualTest(unittest.TestCase):
    def assert_no_findings(self, texts, check):
        self.assertTrue(texts)
        findings = [f"{path.relative_to(ROOT)}: {item}" for path, text in texts.items() for item in check(path, text)]
        if findings:
            self.fail("\n" + "\n".join(findings))

    def test_links_and_anchors_exist(self):
        self.assert_no_findings(pages(), broken_links)

    def test_pages_named_in_any_file_exist(self):
        self.assert_no_findings(files(), lambda _, text: broken_references(text))

    def test_the_readme_links_to_every_page(self):
        readme = ROOT / "README.md"
        linked = {target for target, _ in links(readme, files()[readme])}
        self.assertEqual([page for page in DOCS.rglob("*.md") if not linked & {page, page.parent}], [])

    def test_commands_and_their_flags_exist(self):
        self.assert_no_findings(pages(), lambda page, text: [
            f"{word} in: openefs {' '.join(arguments)}"
            for arguments in command_lines(text, is_for_users(page)) for word in unknown_words(arguments)])

    def test_flags_shown_alone_exist(self):
        known = {flag for command in [(), *leaf_commands()] for flag in interface(*command)[1]}
        self.assert_no_findings(pages(), lambda page, text: [
            flag for span in inline_code(text) if is_for_users(page) and span.startswith("--")
            for flag in FLAG.findall(span) if flag not in known])

    def test_the_reference_lists_every_command(self):
        listed = {tuple(words) for words in command_lines(files()[DOCS / "operators/commands.md"], short_forms=True)}
        self.assertEqual(set(leaf_commands()) - listed, set())

    def test_every_help_has_valid_examples(self):
        for command in sorted({leaf[:depth] for leaf in leaf_commands() for depth in range(len(leaf) + 1)}):
            with self.subTest(command=command):
                options, _, footer = help_text(*command).partition("\nExamples:\n")
                examples = list(command_lines(footer))
                self.assertTrue(examples, "add a row to cli/input/examples.cc")
                for words in examples:
                    self.assertEqual(tuple(words[:len(command)]), command)
                    self.assertEqual(unknown_words(words), [])
                    self.assertLessEqual(set(re.findall(r"^  (--\S+) .*REQUIRED", options, re.M)), set(words))

    def test_the_checks_find_mistakes(self):
        self.assertEqual(broken_links(DOCS / "status.md", "[a](#status) [b](#none) [c](none.md)"),
                         [f"{DOCS}/status.md#none", f"{DOCS}/none.md#"])
        self.assertEqual(broken_references("docs/status.md, docs/none.md, decision 0001, decision\n// 9999"),
                         ["none.md", "decisions/9999-*"])
        text = "```sh\nopenefs fs list --json \\\n  --max-io\n```\n`openefs none`, `cluster token\nmake`, `fs list`"
        self.assertEqual([unknown_words(words) for words in command_lines(text, short_forms=True)],
                         [["--max-io"], ["none"], ["make"], []])


if __name__ == "__main__":
    OPENEFS = sys.argv.pop(1)
    unittest.main(verbosity=2)
