"""Memory cgroups below the one of this process, of version 1 or 2."""

import os
from pathlib import Path

MIB = 1 << 20
ADVICE = "Run it as root; with cgroup v2, as the only process of `systemd-run --scope -p Delegate=yes`"


def own_cgroup():
    """The directory of this process's memory cgroup."""
    groups = [line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines()]
    of_version_1 = [path for controllers, path in groups if "memory" in controllers.split(",")]
    for line in Path("/proc/self/mountinfo").read_text().splitlines():
        place, kind = (half.split() for half in line.split(" - "))
        if of_version_1 and kind[0] == "cgroup" and "memory" in kind[-1].split(","):
            return Path(place[4], os.path.relpath(of_version_1[0], place[3]))
        if not of_version_1 and kind[0] == "cgroup2":
            return Path(place[4], os.path.relpath(dict(groups)[""], place[3]))
    raise OSError("no memory controller is mounted")


def parent_for_limits():
    """The directory in which limited cgroups can be made. Fails if there is none."""
    try:
        parent = own_cgroup()
        delegation = parent / "cgroup.subtree_control"
        if delegation.exists() and "memory" not in delegation.read_text().split():
            # Version 2 hands a controller down only from a cgroup that has no process.
            (parent / "test").mkdir(exist_ok=True)
            (parent / "test/cgroup.procs").write_text(str(os.getpid()))
            delegation.write_text("+memory")
        Cgroup(parent, "trial", 64 * MIB).remove()
        return parent
    except OSError as error:
        raise AssertionError(f"this test needs memory cgroups, and cannot make one: {error}. {ADVICE}") from None


class Cgroup:
    """Limits processes to `limit_bytes`, without swap. The page cache counts, and gives way.

    Version 2 also counts the kernel's socket buffers, so there the limit is raised by `socket_bytes`.
    """

    def __init__(self, parent, name, limit_bytes, socket_bytes=0):
        self.name, self.limit_bytes = name, limit_bytes
        self.directory = parent / f"openefs-{os.getpid()}-{name}"
        self.directory.mkdir()
        self.is_version_2 = (self.directory / "cgroup.controllers").exists()
        if self.is_version_2:
            (self.directory / "memory.max").write_text(str(limit_bytes + socket_bytes))
            optional = {"memory.swap.max": 0}
        else:
            (self.directory / "memory.limit_in_bytes").write_text(str(limit_bytes))
            # Version 1 counts socket buffers apart, and only once they have a limit.
            optional = {"memory.swappiness": 0, "memory.kmem.tcp.limit_in_bytes": 1 << 40}
        for file, value in optional.items():
            if (self.directory / file).exists():
                (self.directory / file).write_text(str(value))

    def entering(self, *command):
        """The command, begun inside the cgroup: a role reads its limit when it starts."""
        return ["sh", "-c", 'echo $$ >"$0" && exec "$@"', self.directory / "cgroup.procs", *command]

    def figures(self, file):
        return {name: int(value) for name, value in map(str.split, (self.directory / file).read_text().splitlines())}

    def kills(self):
        return self.figures("memory.events" if self.is_version_2 else "memory.oom_control")["oom_kill"]

    def socket_bytes(self):
        if self.is_version_2:
            return self.figures("memory.stat")["sock"]
        return int((self.directory / "memory.kmem.tcp.usage_in_bytes").read_text())

    def remove(self):
        self.directory.rmdir()
