"""Becomes a container's process: its image read-only, with its mounts, user and capabilities.

usage: container.py SPECIFICATION_AS_JSON      It must have a mount namespace of its own.
"""

import ctypes
import json
import os
import pathlib
import sys

MS_RDONLY, MS_REMOUNT, MS_BIND = 1, 32, 4096
PR_CAPBSET_DROP, PR_SET_NO_NEW_PRIVS = 24, 38
CAPABILITIES = {"CHOWN": 0, "DAC_OVERRIDE": 1, "SETGID": 6, "SETUID": 7}
LIBC = ctypes.CDLL(None, use_errno=True)


def mount(source, target, flags, kind=None, options=""):
    if LIBC.mount(bytes(source), bytes(target), kind, ctypes.c_ulong(flags), options.encode()) != 0:
        raise OSError(ctypes.get_errno(), f"cannot mount {source} on {target}")


def make_root(image, scratch, mounts):
    mount(b"tmpfs", scratch, 0, b"tmpfs")
    upper, work, root = scratch / "upper", scratch / "work", scratch / "root"
    for directory in upper, work, root:
        directory.mkdir()
    mount(b"overlay", root, 0, b"overlay", f"lowerdir={image},upperdir={upper},workdir={work}")
    mount_points = []
    for target, source, is_read_only in sorted(mounts):
        source, target = pathlib.Path(source), root / target.lstrip("/")
        target.parent.mkdir(parents=True, exist_ok=True)
        if not target.exists():
            target.mkdir() if source.is_dir() else target.touch()
        mount(source, target, MS_BIND)
        mount_points += [target] * is_read_only
    for target in *mount_points, root:
        mount(b"", target, MS_REMOUNT | MS_BIND | MS_RDONLY)
    return root


def main(image, scratch, mounts, user, group, capabilities, command, environment):
    last = int(pathlib.Path("/proc/sys/kernel/cap_last_cap").read_text())
    os.chroot(make_root(image, pathlib.Path(scratch), mounts))
    os.chdir("/")
    for capability in set(range(last + 1)) - {CAPABILITIES[name] for name in capabilities}:
        LIBC.prctl(PR_CAPBSET_DROP, capability, 0, 0, 0)
    LIBC.prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
    os.setgroups([])
    os.setgid(group)
    os.setuid(user)
    os.execve("/usr/bin/" + command[0], command, environment)


if __name__ == "__main__":
    main(**json.loads(sys.argv[1]))
