"""What close-to-open promises to Linux hosts that take turns. Each method of Host makes a call and checks its result.

Every result has one right value. In three situations Linux shows old data with its own server too, and a host first
does what a careful program would do:

- Linux opens a name by the handle that it has cached. If that file still has another name, or is open on any host, the
  open reaches it. The host looks the name up first. It does not if the file is gone: then the server must say so.
- Linux remembers that a name was missing. The host looks it up first, unless it opens with O_CREAT.
- A host that keeps a file open need not see what others write to it. It takes a lock first.
"""

import collections
import dataclasses
import os
import time


class Failure(Exception):
    pass


@dataclasses.dataclass(eq=False)
class File:
    inode: int
    data: str = ""
    # What the file has been through, such as "a fault", for the count of what a run has exercised.
    history: set = dataclasses.field(default_factory=set)
    # It has no name, not even a ".nfs" name. Unlike Linux's server, openefs then hides it from each host that does not hold it.
    is_hidden: bool = False


@dataclasses.dataclass(eq=False)
class Hold:
    """A descriptor that stays open across turns."""
    host: "Host"
    name: str
    file: File
    descriptor: int
    writable: bool
    behind: bool = False


class Model:
    def __init__(self, linger):
        self.linger = linger
        self.names = {}
        self.holds = []
        self.exercised = collections.Counter()

    def links(self, file):
        return sum(each is file for each in self.names.values())

    def holds_of(self, file):
        return [hold for hold in self.holds if hold.file is file]

    def is_gone(self, file):
        return not self.links(file) and not self.holds_of(file)

    def is_stale(self, file, host):
        return self.is_gone(file) or file.is_hidden and not host.hold_of(file)


def describe(key, value):
    return f"{len(value)} bytes that end in {value[-60:]!r}" if key == "data" and value is not None else repr(value)


class Host:
    def __init__(self, name, agent, model):
        self.name, self.agent, self.model = name, agent, model
        # The file that the kernel may have cached for a name, or None if it may remember the name as missing.
        self.cached = {}

    def expect(self, request, **wanted):
        reply = self.agent.call(*request)
        for key, value in {"error": None, **wanted}.items():
            if reply.get(key) != value:
                raise Failure(f"{self.name}: {request[0]} {request[1]} gave {key} {describe(key, reply.get(key))}, "
                              f"wanted {describe(key, value)}")
        return reply

    def _resolve(self, name, creates=False):
        """Returns the file that the next call with this name must reach."""
        file = self.model.names.get(name)
        cached = self.cached.get(name, file)
        if cached is not file and (not self.model.is_stale(cached, self) if cached else not creates):
            self.expect(("look_up", name), **({"inode": file.inode} if file else {"error": "ENOENT"}))
        elif cached and cached is not file:
            self.model.exercised.update(f"old handles after {event}" for event in cached.history)
            time.sleep(self.model.linger)
        self.cached[name] = file
        return file

    def _before_open(self, name, creates=False):
        file = self._resolve(name, creates)
        if (hold := self.hold_of(file)) and hold.behind:
            self.read_held(hold, "fcntl")
        return file

    def _bind(self, name, file):
        self.cached[name] = file
        if file:
            self.model.names[name] = file
        else:
            del self.model.names[name]

    def _change(self, file, data):
        file.data = data
        for hold in self.model.holds_of(file):
            hold.behind |= hold.host is not self

    def hold_of(self, file):
        return next((hold for hold in self.model.holds_of(file) if hold.host is self), None)

    def read(self, name):
        file = self._before_open(name)
        self.expect(("read", name), **({"inode": file.inode, "data": file.data} if file else {"error": "ENOENT"}))

    def ask_attributes(self, name):
        file = self._before_open(name)
        self.expect(("ask_attributes", name), inode=file.inode, size=len(file.data))

    def write(self, name, flags, text, sync):
        """FLAGS has O_APPEND, O_TRUNC or O_EXCL."""
        file = self._before_open(name, creates=bool(flags & os.O_CREAT))
        data = file.data + text if file and flags & os.O_APPEND else text
        reply = self.expect(("write", name, flags, text, sync), **({"inode": file.inode} if file else {}), size=len(data))
        file = file or File(reply["inode"])
        self._bind(name, file)
        self._change(file, data)

    def append_locked(self, name, kind, text):
        file = self._before_open(name)
        self.expect(("append_locked", name, kind, text), inode=file.inode, data=file.data)
        self._change(file, file.data + text)

    def write_mapped(self, name, offset, text):
        file = self._before_open(name)
        self.expect(("write_mapped", name, offset, text), inode=file.inode, data=file.data)
        self._change(file, file.data[:offset] + text + file.data[offset + len(text):])

    def unlink(self, name):
        self._resolve(name)
        self.expect(("unlink", name))
        self._bind(name, None)

    def link(self, source, target):
        file = self._resolve(source)
        self._resolve(target)
        self.expect(("link", source, target))
        self._bind(target, file)

    def rename(self, source, target):
        file = self._resolve(source)
        self._resolve(target)
        self.expect(("rename", source, target))
        self._bind(source, None)
        self._bind(target, file)

    def hold(self, name, writable):
        file = self._before_open(name)
        reply = self.expect(("hold", name, os.O_RDWR if writable else os.O_RDONLY), inode=file.inode)
        self.model.holds.append(Hold(self, name, file, reply["descriptor"], writable))
        return self.model.holds[-1]

    def read_held(self, hold, kind):
        """Reads under a lock of this kind, or without one unless another host has written."""
        kind = kind or ("flock" if hold.behind else None)
        self.expect(("read_held", hold.descriptor, kind), data=hold.file.data)
        hold.behind = False

    def append_held(self, hold, text):
        if hold.behind:
            self.read_held(hold, "fcntl")
        self.expect(("append_held", hold.descriptor, text), size=len(hold.file.data) + len(text))
        self._change(hold.file, hold.file.data + text)

    def release(self, hold):
        self.expect(("release", hold.descriptor))
        self.model.holds.remove(hold)
        if self.model.is_gone(hold.file):
            hold.file.history.add("the last close")

    def check_directory(self, directory):
        """Only for a host with empty caches, when no file is open."""
        links = {name: self.model.links(file) for name, file in self.model.names.items() if os.path.dirname(name) == directory}
        self.expect(("list_directory", directory), links=links)
        for name in links:
            self.read(name)
