"""Disks that fail as real ones do: ext4 on loop devices. A dead one gives EIO, and a power cut drops what was not synced. Needs root.

openefs counts a loop device as the disk that holds its file, so each image has a file system in memory of its own.
"""

import fcntl
import os
import pathlib
import struct
import subprocess

EXT4_IOC_SHUTDOWN, WITHOUT_FLUSH = 0x8004587D, 2
VOLUME_BYTES = 2 << 30
FIRST_SECTOR, SECTOR_BYTES = 2048, 512


def run(*words):
    return subprocess.run(list(map(str, words)), check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


class BlockDisk:
    """It has a partition for each of `mount_points`, and keeps its image in `directory`."""

    def __init__(self, directory, *mount_points):
        self.directory, self.mount_points, self.mounted = pathlib.Path(directory), mount_points, {}
        self.image = self.directory / "image"
        self.directory.mkdir(parents=True)
        run("mount", "-t", "tmpfs", "tmpfs", self.directory)
        self.replace()

    def replace(self):
        """With an empty disk."""
        self.unmount()
        self.image.unlink(missing_ok=True)
        with self.image.open("wb") as image:
            image.truncate(FIRST_SECTOR * SECTOR_BYTES + len(self.mount_points) * VOLUME_BYTES)
        self.mount(formats=True)

    def mount(self, formats=False):
        device = run("losetup", "--find", "--show", "--partscan", self.image)
        try:
            sectors = VOLUME_BYTES // SECTOR_BYTES
            for number, path in enumerate(self.mount_points, 1):
                run("addpart", device, number, FIRST_SECTOR + (number - 1) * sectors, sectors)
                major, minor = pathlib.Path(f"/sys/class/block/{os.path.basename(device)}p{number}/dev").read_text().split(":")
                partition = self.directory / "partition"  # no udev makes the device file
                partition.unlink(missing_ok=True)
                os.mknod(partition, 0o60600, os.makedev(int(major), int(minor)))
                if formats:
                    run("mkfs.ext4", "-qF", "-J", "size=16", "-E", "lazy_itable_init=1,lazy_journal_init=1", partition)
                os.makedirs(path, exist_ok=True)
                run("mount", "-o", "noinit_itable", partition, path)
                self.mounted[path] = partition.stat().st_rdev
        finally:
            run("losetup", "--detach", device)  # takes effect with the last unmount

    def unmount(self):
        while self.mounted:
            run("umount", "--lazy", self.mounted.popitem()[0])

    def fail(self):
        """From now on nothing is read or written."""
        for path, device in self.mounted.items():
            folder = os.open(path, os.O_RDONLY)
            try:
                assert os.fstat(folder).st_dev == device, f"{path} is not this test's disk"
                fcntl.ioctl(folder, EXT4_IOC_SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
            finally:
                os.close(folder)

    def cut_power(self):
        self.fail()
        self.unmount()
        self.mount()

    def take_image(self):
        """As a hypervisor does, also while the disk is in use."""
        for path in self.mounted:
            run("fsfreeze", "--freeze", path)
        try:
            run("cp", "--sparse=always", self.image, self.directory / "older")
        finally:
            for path in self.mounted:
                run("fsfreeze", "--unfreeze", path)

    def restore_image(self):
        self.unmount()
        os.rename(self.directory / "older", self.image)
        self.mount()

    def remove(self):
        self.unmount()
        run("umount", "--lazy", self.directory)
