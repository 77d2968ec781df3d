"""One host with a process per role and a file system in memory for each disk. Its operator knows nothing, and runs what the
program prints."""

import contextlib
import json
import os
import pathlib
import random
import re
import shlex
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
import unittest

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cli"))
import join_test
import nfs
from waiting import wait_for

NOENT, NOSPC, ROFS = 2, 28, 30
COMMAND = re.compile(r"`((?:openefs|systemctl) [^`]+)`")


def content(name, size):
    return random.Random(name).randbytes(size)


def flip(path, offset, bit):
    with path.open("r+b") as file:
        file.seek(offset)
        byte, = file.read(1)
        file.seek(offset)
        file.write(bytes([byte ^ 1 << bit]))


class SingleHost(join_test.Host):
    """`disks` has the sizes in MiB. The one called data has the metadata, and without others the files' data too."""

    def __init__(self, number, directory, disks):
        super().__init__(77, number, directory)
        self.disks, self.stopped, self.transcript, self.named = {}, set(), [], set()
        for name, mib in disks.items():
            self.mount(name, mib)

    def mount(self, name, mib):
        os.makedirs(self.path(name), exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={mib}m", "tmpfs", self.path(name)], check=True)
        self.disks[name] = mib

    def empty(self, name):
        subprocess.run(["umount", self.path(name)], check=True)
        self.mount(name, self.disks[name])

    def remove(self):
        self.stop(signal.SIGKILL)
        for name in self.disks:
            subprocess.run(["umount", self.path(name)], check=True)

    def init_options(self):
        disks = [word for name in self.disks if name != "data" for word in ("--disk", self.path(name))]
        return [*self.options("az-a"), "--hosts", "1", "--subnet", f"az-a={self.address.rsplit('.', 1)[0]}.128/25", *disks]

    def init(self, *more):
        code, _, errors = self.set_up("init", *self.init_options(), *more)
        assert code == 0, errors
        return self

    def must(self, *words, limit_s=900):
        done = subprocess.run([join_test.OPENEFS, *words, "--config", self.path("etc/control.yaml")],
                              capture_output=True, text=True, timeout=limit_s, check=False)
        assert done.returncode == 0, (words, done.stdout, done.stderr)
        return done.stdout

    def create(self, name):
        """The id of a new file system, and its address."""
        made = json.loads(self.must("fs", "create", name, "--json"))
        return made["FileSystemId"], made["MountTargets"][0]["IpAddress"]

    def status(self):
        said = self.run("cluster", "status", "--json")[1]
        return json.loads(said) if said.startswith("{") else {}

    def has_mirror(self):
        return any(node.get("mirror", {}).get("state") == "following" for node in self.status().get("metadata_nodes", ()))

    # ---- in place of systemd

    def configs(self, unit):
        name = "*" if unit == "openefs.target" else unit.removeprefix("openefs-").replace("@", "-")
        return sorted(map(str, pathlib.Path(self.path("etc")).glob(name + ".yaml")))

    def systemctl(self, verb, unit):
        assert verb in ("start", "stop", "restart") and self.configs(unit), (verb, unit)
        running = [self.roles[config] for config in self.configs(unit) if config in self.roles and verb != "start"]
        for process in running:
            process.terminate()
        for process in running:
            process.wait(join_test.LIMIT_SECONDS)
        for config in self.configs(unit):
            if verb == "stop":
                self.stopped.add(config)
            else:
                self.stopped.discard(config)
                self.start(re.match("[a-z]+", os.path.basename(config))[0], config)

    def restart_failed(self):
        """The last words of the roles that have ended."""
        words = []
        for config, process in list(self.roles.items()):
            if process.poll() is not None and config not in self.stopped:
                words.append(pathlib.Path(config + ".log").read_text(errors="replace").splitlines()[-1])
                self.start(re.match("[a-z]+", os.path.basename(config))[0], config)
        self.transcript += words
        return words

    # ---- the operator

    def execute(self, words):
        """It confirms, and restarts a role, when asked."""
        said = ""
        with subprocess.Popen(["timeout", "300", join_test.OPENEFS, *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                              stderr=subprocess.STDOUT, env=os.environ | {"OPENEFS_CONFIG_DIR": self.path("etc")}) as process:
            with contextlib.suppress(BrokenPipeError), process.stdin:
                process.stdin.write("replace\n" if "replace-host" in words else "recover\n")
            for line in process.stdout:
                said += line
                if asked := re.fullmatch(r"  openefs (\w+) --config \S+\n", line):
                    self.systemctl("restart", "openefs-" + asked[1])
        return said

    def paste(self, line):
        """Runs a printed command, and then the commands that it prints."""
        said = ""
        for words in map(shlex.split, line.split("&&")):
            self.transcript.append("$ " + shlex.join(words))
            if words[0] == "systemctl":
                self.systemctl(*words[1:])
                continue
            if words[0] == "rm":
                subprocess.run(words, check=True)
                continue
            assert words[0] == "openefs", line
            said = self.execute(words[1:])
            self.transcript.append(said)
        self.named.update(re.findall(r"^unreadable: (\S+) /(.+)$", said, re.MULTILINE))
        if "recover" in line:
            self.follow(said, besides=line)
        return said

    def follow(self, text, besides=""):
        for command in COMMAND.findall(text):
            if command != besides:
                self.paste(command)

    def tend(self):
        """What happens while clients wait."""
        for words in self.restart_failed():
            self.follow(words)

    def ask_status(self):
        status = self.status()
        self.transcript.append(f"status: {status.get('verdict')}, {[each['text'] for each in status.get('findings', ())]}")
        return status

    # ---- its clients

    def each(self, address, names, request):
        """The answers for all names. Like a hard mount, it repeats what gets none."""
        answers, left = {}, list(names)

        def go_on():
            self.tend()
            with contextlib.suppress(OSError, struct.error, AssertionError), nfs.Client(address, join_test.NFS_PORT, timeout=2) as client:
                while left and (answer := request(client, left[-1])) not in (nfs.DELAY, nfs.BADSESSION):
                    answers[left.pop()] = answer
            return not left
        while left:
            before = len(left)
            wait_for(lambda before=before: go_on() or len(left) < before, "the host answers", 60)
        return answers

    def write(self, address, files):
        """The statuses. `files` has the size of each name."""
        return set(self.each(address, files, lambda client, name: client.write(name.encode(), content(name, files[name]))).values())

    def unreadable(self, address, files):
        """The names that give an error. Wrong bytes fail the test."""
        def read(client, name):
            found = client.read_whole(name.encode(), files[name])
            if isinstance(found, int):
                return found
            return nfs.OK if found == content(name, files[name]) else "wrong"
        answers = self.each(address, files, read)
        assert "wrong" not in answers.values(), [name for name, answer in answers.items() if answer == "wrong"]
        return {name for name, answer in answers.items() if answer != nfs.OK}


class Case(unittest.TestCase):
    def setUp(self):
        self.directory = tempfile.mkdtemp(prefix="openefs-damage-")
        self.addCleanup(shutil.rmtree, self.directory)

    def new_host(self, number=1, **disks):
        host = SingleHost(number, self.directory, disks)
        self.addCleanup(host.remove)
        return host

    @contextlib.contextmanager
    def reporting(self, host, what):
        """A failure shows what the operator has seen and done."""
        host.transcript.clear()
        host.named.clear()
        with self.subTest(what):
            try:
                yield
            except Exception as error:
                logs = [f"{log.name}: {line[:300]}" for log in pathlib.Path(host.path("etc")).glob("*.log")
                        for line in log.read_text(errors="replace").splitlines()[-6:]]
                raise AssertionError("\n".join([repr(error), *host.transcript[:30], *logs])) from error


def main():
    """In mount and network namespaces of its own."""
    if "OPENEFS_OWN_NAMESPACES" not in os.environ:
        os.environ.update(OPENEFS_OWN_NAMESPACES="1", PATH=os.environ["PATH"] + ":/usr/sbin:/sbin")
        os.execvp("unshare", ["unshare", "-nm" if os.geteuid() == 0 else "-Urnm", sys.executable, "-B", *sys.argv])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    join_test.OPENEFS = os.path.abspath(sys.argv.pop(1))
    unittest.main()
