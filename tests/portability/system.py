"""Another Debian system under build/roots, with a copy of the source at /root/openefs."""

import pathlib
import shlex
import shutil
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
SOURCE = HERE.parent.parent
ROOTS = SOURCE / "build" / "roots"
TREE = "root/openefs"

sys.path.append(str(SOURCE / "tests" / "releases"))


class System:
    def __init__(self, name, suite):
        self.directory, self.suite = ROOTS / name, suite
        self.tree = self.directory / TREE
        self.compiler_cache = ROOTS / f"{name}.ccache"  # outlives the system

    def make(self):
        """Installs only what a user needs for `git clone`, and micromamba for the compiler."""
        self.compiler_cache.mkdir(parents=True, exist_ok=True)
        subprocess.run([HERE / "root", "make", self.directory, self.suite, "git", "ca-certificates"], check=True)
        shutil.copy(shutil.which("micromamba") or sys.exit("micromamba is not on the PATH"), self.directory / "usr/local/bin")

    def command(self, *words):
        """The command line that runs `words` in the system's source tree."""
        return [HERE / "root", "run", self.directory, "--bind", self.compiler_cache, "/root/.cache/ccache",
                "env", "--chdir", "/" + TREE, *words]

    def build(self, preset):
        """Builds the working tree, and returns the program."""
        self.make()
        subprocess.run(["rsync", "--recursive", "--links", "--perms", "--checksum", "--delete", "--exclude-from", SOURCE / ".gitignore",
                        f"{SOURCE}/", self.tree], check=True)
        subprocess.run(self.command("./do", "build", preset, "openefs"), check=True)
        return self.tree / "build" / preset / "cli" / "openefs"

    def launcher(self, program, machine):
        """A script that runs the program on the host, with the system's libraries."""
        libraries = self.directory / "usr" / "lib" / f"{machine}-linux-gnu"
        emulator = [self.directory / "usr/bin/qemu-aarch64-static"] if machine == "aarch64" else []
        words = [*emulator, next(libraries.glob("ld-linux-*.so.*")), "--library-path", f"{program.parents[1]}/runtime:{libraries}", program]
        script = self.directory / "openefs"
        script.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, words))} "$@"\n')
        script.chmod(0o755)
        return script
