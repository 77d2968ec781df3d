"""A tree with everything that a backup must preserve, and its description over NFS and on a local disk."""

import hashlib
import importlib
import os
import pathlib
import random
import stat
import struct
import sys

sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / name) for name in ("cli", "releases")]
nfs = importlib.import_module("nfs_client")
opaque, putfh, text, u32 = nfs.opaque, nfs.putfh, nfs.text, nfs.u32

FIFO, NXIO = 7, 6
BLOCK = 1 << 16  # holes are multiples of it, so that local file systems keep them exactly


def data_ranges(size, seek):
    """`seek(offset, for_hole)` is lseek's SEEK_DATA or SEEK_HOLE."""
    ranges, end = [], 0
    while end < size and (start := seek(end, False)) < size:
        end = seek(start, True)
        ranges.append([start, end])
    return ranges


class Mount(nfs.Client):
    minor_version = 2

    def __init__(self, server):
        super().__init__(server)
        self.root = self.mount()

    def set_xattr(self, file, name, value):
        self.call(putfh(file), u32(73, 0) + text(name) + opaque(value))

    def xattrs(self, file):
        listed = self.call(putfh(file), u32(74, 0, 0, 4096))
        names = [listed.opaque().decode() for _ in range(listed.take("8xI"))]
        return {name: self.call(putfh(file), u32(72) + text(name)).opaque().hex() for name in names}

    def set_attributes(self, file, owner, mode, seconds):
        def setattr_(numbers, values):
            self.call(putfh(file), u32(34) + nfs.ANONYMOUS + u32(2, 0, sum(1 << each - 32 for each in numbers)) + opaque(values))
        setattr_([36, 37], text(str(owner)) + text(str(owner + 1)))
        setattr_([33, 54], u32(mode) + struct.pack(">IqI", 1, seconds, 123456789))

    def seek(self, file, offset, for_hole):
        try:
            return self.call(putfh(file), u32(69) + nfs.ANONYMOUS + struct.pack(">QI", offset, for_hole)).take("4xQ")
        except nfs.Refused as refused:
            assert refused.args[0] == NXIO
            return sys.maxsize

    def describe(self, file, path=""):
        found = self.attributes(file, 1, 4, 33, 35, 36, 37, 53)
        kind, size, mode, links = found.take("IQII")
        entry = {"type": kind, "mode": mode, "owner": [int(found.opaque()), int(found.opaque())], "mtime": list(found.take("qI"))}
        tree = {path: entry}
        if kind == nfs.DIRECTORY:
            entry.update(xattrs=self.xattrs(file))
            for name in self.names(file):
                tree.update(self.describe(self.lookup(file, name), f"{path}/{name}"))
        elif kind == nfs.FILE:
            entry.update(links=links, xattrs=self.xattrs(file), sha256=hashlib.sha256(self.read(file)).hexdigest(),
                         data=data_ranges(size, lambda *where: self.seek(file, *where)))
        elif kind == nfs.SYMLINK:
            entry.update(target=self.call(putfh(file), u32(27)).opaque().decode())
        return tree

    def fill(self, random_blocks):
        source = random.Random(1)
        home, work = self.mkdir(self.root, "home"), self.mkdir(self.root, "work")
        ann = self.mkdir(home, "Änn's files")
        program = self.put(ann, "program", source.randbytes(300))
        self.link(program, work, "linked")
        self.link(program, self.root, "linked too")
        self.put(ann, "empty", b"")
        self.put(work, "doomed", b"only in the first backup")
        self.symlink(home, "away", "../../elsewhere")
        self.call(putfh(home), u32(6, FIFO) + text("pipe") + u32(0, 0))
        sparse, large = self.put(work, "sparse", b""), self.put(work, "large", b"")
        for block in (2, 40):
            self.write(sparse, block * BLOCK, source.randbytes(64) * (BLOCK // 64))
        self.truncate(sparse, 80 * BLOCK)
        for block in range(random_blocks):
            self.write(large, block * BLOCK, source.randbytes(BLOCK))
        for number, (file, mode) in enumerate([(program, 0o6751), (ann, 0o2500), (self.root, 0o1775)]):
            self.set_xattr(file, "note", source.randbytes(10 * number))
            self.set_attributes(file, 1000 + 10 * number, mode, 10**9 * (number - 1))

    def change(self):
        work = self.lookup(self.root, "work")
        self.remove(work, "doomed")
        self.write(self.lookup(work, "sparse"), 2 * BLOCK + 100, b"overwritten")
        self.put(self.mkdir(work, "new"), "file", b"only in the second backup")
        self.rename(work, "new", self.lookup(self.root, "home"), "moved")


def describe_local(file, path=""):
    """As Mount.describe."""
    found = file.lstat()
    kind = {stat.S_IFREG: nfs.FILE, stat.S_IFDIR: nfs.DIRECTORY, stat.S_IFLNK: nfs.SYMLINK, stat.S_IFIFO: FIFO}[stat.S_IFMT(found.st_mode)]
    entry = {"type": kind, "mode": stat.S_IMODE(found.st_mode), "owner": [found.st_uid, found.st_gid],
             "mtime": list(divmod(found.st_mtime_ns, 10**9))}
    tree = {path: entry}
    if kind in (nfs.FILE, nfs.DIRECTORY):
        entry.update(xattrs={name[5:]: os.getxattr(file, name).hex() for name in os.listxattr(file) if name.startswith("user.")})
    if kind == nfs.DIRECTORY:
        for child in file.iterdir():
            tree.update(describe_local(child, f"{path}/{child.name}"))
    elif kind == nfs.FILE:
        with open(file, "rb", buffering=0) as opened:
            def seek(offset, for_hole):
                try:
                    return opened.seek(offset, os.SEEK_HOLE if for_hole else os.SEEK_DATA)
                except OSError:
                    return sys.maxsize
            entry.update(links=found.st_nlink, data=data_ranges(found.st_size, seek), sha256=hashlib.sha256(file.read_bytes()).hexdigest())
    elif kind == nfs.SYMLINK:
        entry.update(target=os.readlink(file))
    return tree


def as_extracted(tree):
    """Only root can give files away."""
    if os.geteuid() == 0:
        return tree
    own = [os.geteuid(), os.getegid()]
    return {path: entry if entry["owner"] == own else {**entry, "owner": own, "mode": entry["mode"] & 0o1777} for path, entry in tree.items()}
