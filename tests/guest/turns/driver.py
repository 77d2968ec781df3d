"""Has two Linux hosts take turns at a seeded random program, while a third reads and dies. faults/turns.sh runs it.

A round begins with files that have rested, so that reading them earns leases and delegations. Then the reader dies, a
server fails, and the hosts work through a shuffled list of steps. The seed decides every step. The clock decides only
how many rounds there are, and where in a step a fault strikes.
"""

import argparse
import functools
import itertools
import os
import random
import sys
import time

from lab import AGENT_PORT, Agent, Journal, Shell, lease_counts
from model import Failure, Host, Model

LOCK_KINDS = ("fcntl", "flock")
DIRECTORIES = 3
COMMON_NAMES = 6
RESTING_NAMES = 8
# The third open of a file earns a delegation, and the fourth shows it.
REPEATED_READS = 5
MOST_HOLDS = 5
# Leases are for blocks of so many inode numbers. A block whose files keep changing is seldom leased.
LEASE_BLOCK = 256
LEASE_ATTEMPTS = 3
# The time that a signal or the request for a lease is given to take effect. No result depends on it.
SETTLING_S = 0.3
# Writes of more than 16 KiB go to the data nodes.
LINES_IN_A_WRITE = (1, 1, 1, 1, 3, 300, 2000)
PARTS = ("holders", "reader", "faults")


def say(text):
    print(f"  {text}", file=sys.stderr, flush=True)


class Program:
    def __init__(self, options):
        self.options = options
        self.random = random.Random(options.seed)
        self.model, self.journal = Model(options.linger), Journal()
        self.shell = Shell(self.journal)
        self.exercised = self.model.exercised
        self.holders, self.reader_dies = ("holders" not in options.without), ("reader" not in options.without)
        self.faults = [] if "faults" in options.without else self.shuffled(options.faults)
        self.directories = [f"d{number}" for number in range(DIRECTORIES)]
        self.common = self.names("common", COMMON_NAMES)
        self.pool = list(self.common)
        self.hosts, self.reader = [], None
        # For each kind of lock there is a file that both hosts keep open. Its lock is held across turns.
        self.guards, self.guard_owners = {}, {}
        # No step closes these holds before the round's fault is over.
        self.survivors = []
        self.steps = 0
        self.may_lock = True
        self.kinds = [self.read, self.read_repeatedly, self.append, self.overwrite, self.replace, self.remove, self.recreate,
                      self.link, self.rename, self.lock, self.contend, self.map]
        if self.holders:
            self.kinds += [self.hold, self.use_hold, self.release, self.remove_under_holder, self.remove_own_open_file,
                           self.rotate_log]

    def shuffled(self, items):
        return self.random.sample(items, len(items))

    def toss(self):
        return self.random.random() < 0.5

    def names(self, prefix, count):
        return [f"{self.directories[number % DIRECTORIES]}/{prefix}-{number}" for number in range(count)]

    def other(self, host):
        return self.hosts[host is self.hosts[0]]

    def text(self, host):
        return f"step {self.steps} of {host.name}\n" * self.random.choice(LINES_IN_A_WRITE)

    def existing(self, host):
        name = self.random.choice(self.pool)
        if name not in self.model.names:
            self.append(host, name)
        return name

    def two_names(self, host):
        """Returns a name that exists, and one that is not a link to the same file."""
        source = self.existing(host)
        others = [name for name in self.pool if self.model.names.get(name) is not self.model.names[source]]
        return source, self.random.choice(others or [f"{source}.{self.steps}"])

    # The steps. Each makes what it needs, so none is ever skipped.

    def read(self, host):
        host.read(self.random.choice(self.pool))

    def read_repeatedly(self, host, name=None):
        name = name or self.existing(host)
        for _ in range(REPEATED_READS - 1):
            host.read(name)
        opens = host.agent.call("requests_sent", "OPEN", "OPEN_NOATTR")
        host.read(name)
        if host.agent.call("requests_sent", "OPEN", "OPEN_NOATTR") == opens:
            self.exercised["delegations of the reader" if host is self.reader else "delegations"] += 1

    def append(self, host, name=None):
        name = name or self.random.choice(self.pool)
        creates = name not in self.model.names or self.toss()
        host.write(name, os.O_APPEND | (os.O_CREAT if creates else 0), self.text(host), sync=self.toss())

    def overwrite(self, host):
        host.write(self.random.choice(self.pool), os.O_CREAT | os.O_TRUNC, self.text(host), sync=self.toss())

    def replace(self, host, name=None):
        """Edits as `sed -i` does."""
        name = name or self.existing(host)
        host.read(name)
        temporary = f"{self.random.choice(self.directories)}/new-{self.steps}-{host.name}"
        host.write(temporary, os.O_CREAT | os.O_EXCL, self.model.names[name].data[-5000:] + self.text(host), sync=self.toss())
        host.rename(temporary, name)

    def remove(self, host):
        host.unlink(self.existing(host))

    def recreate(self, host, name=None):
        name = name or self.existing(host)
        host.unlink(name)
        host.write(name, os.O_CREAT | os.O_EXCL, self.text(host), sync=self.toss())

    def link(self, host):
        source, target = self.two_names(host)
        if target in self.model.names:
            host.unlink(target)
        host.link(source, target)

    def rename(self, host):
        host.rename(*self.two_names(host))

    def lock(self, host, name=None):
        host.append_locked(name or self.existing(host), self.random.choice(LOCK_KINDS), self.text(host))

    def contend(self, host):
        """The owner of a lock keeps the other host out and hands the lock over. It stays held until the next such step."""
        kind = self.random.choice(LOCK_KINDS)
        if owner := self.guard_owners.get(kind):
            host = self.other(owner)
            host.expect(("try_lock", self.guards[host, kind], kind), error="EAGAIN")
            owner.expect(("unlock", self.guards[owner, kind], kind))
        host.expect(("try_lock", self.guards[host, kind], kind))
        self.guard_owners[kind] = host

    def map(self, host, name=None):
        name = name or self.existing(host)
        size = len(self.model.names[name].data)
        text = self.text(host).upper()[:size]
        host.write_mapped(name, self.random.randint(0, size - len(text)), text)

    def hold(self, host):
        if len(holds := self.closable_holds()) >= MOST_HOLDS:
            self.release(host, holds[0])
        name = self.existing(host)
        if host.hold_of(self.model.names[name]):
            self.replace(host, name)
        return host.hold(name, writable=self.toss())

    def use_hold(self, host, hold=None):
        hold = hold or self.some_hold(host)
        if hold.writable:
            hold.host.append_held(hold, self.text(hold.host))
        hold.host.read_held(hold, self.random.choice((None, *LOCK_KINDS)) if self.may_lock else None)
        if not self.model.links(hold.file):
            self.exercised["uses of removed files"] += 1

    def release(self, host, hold=None):
        """A service closes its log and opens it again."""
        hold = hold or self.some_hold(host)
        hold.host.release(hold)
        self.append(hold.host, hold.name)

    def remove_under_holder(self, host):
        return self.remove_held(self.hold(host), self.other(host))

    def remove_own_open_file(self, host):
        return self.remove_held(self.hold(host), host)

    def remove_held(self, hold, remover):
        for name in [name for name, file in self.model.names.items() if file is hold.file]:
            self.random.choice((self.replace, self.recreate))(remover, name)
        self.use_hold(hold.host, hold)
        return hold

    def rotate_log(self, host):
        """The other host replaces a log that this one has open. Nothing is locked, because that changes how a file is closed."""
        name = self.random.choice(self.pool)
        self.append(host, name)
        self.replace(host, name)  # The new file has no other name or holder.
        hold = host.hold(name, writable=True)
        self.random.choice((self.replace, self.recreate))(self.other(host), name)
        host.append_held(hold, self.text(host))
        self.release(host, hold)

    def rotate(self, host, name):
        """The other host replaces a file that this one has read, and this one writes to the name."""
        self.random.choice((self.replace, self.recreate))(self.other(host), name)
        self.random.choice((self.append, self.replace, self.lock if self.may_lock else self.append, self.map))(host, name)
        self.other(host).read(name)
        self.pool.append(name)

    def live_holds(self):
        return [hold for hold in self.model.holds if hold.host in self.hosts]

    def closable_holds(self):
        return [hold for hold in self.live_holds() if hold not in self.survivors]

    def some_hold(self, host):
        holds = [hold for hold in self.closable_holds() if hold.host is host]
        return self.random.choice(holds) if holds else self.hold(host)

    # The rounds.

    def step(self, kind, host, *arguments):
        self.steps += 1
        self.journal.add(f"step {self.steps}: {kind.__name__}")
        self.exercised[kind.__name__] += 1
        return kind(host, *arguments)

    def random_steps(self):
        return [functools.partial(self.step, kind, host) for kind in self.kinds for host in self.hosts * self.options.repeats]

    def connect(self, name, front_end):
        address = self.shell.do("start_agent", name, front_end, AGENT_PORT)
        return Host(name, Agent(name, address, self.journal, self.options.limit), self.model)

    def boot_reader(self):
        self.reader = self.connect("reader", 2)
        # The server has heard of the reboot, so what the reader had open is closed.
        self.model.holds = self.live_holds()

    def kill_reader(self):
        self.shell.do("guest_kill", "reader")
        self.reader = None

    def make_resting(self, number):
        """Returns the names for a round, and the time from which their files can be delegated."""
        names = self.names(f"round{number}", RESTING_NAMES)
        for name in names:
            self.append(self.random.choice(self.hosts), name)
        rested_at = time.monotonic() + self.options.lease + 1
        self.fill_block(f"after-{number}")
        return names, rested_at

    def fill_block(self, label):
        if self.options.metrics:
            self.hosts[0].expect(("fill_block", f"padding/{label}", LEASE_BLOCK))

    def browse(self, names, readers_names):
        """Returns for each name the host that has read it."""
        before = lease_counts(self.options.metrics, self.options.limit)
        users = dict(zip(names, itertools.cycle(self.shuffled(self.hosts))))
        for name in readers_names:
            self.step(self.read_repeatedly, self.reader, name)
        for name in names:
            users[name].read(name)
        for _ in range(LEASE_ATTEMPTS):
            for name in names * 2:
                users[name].ask_attributes(name)
            time.sleep(SETTLING_S)
        for number, name in enumerate(names):
            users[name].read(name)
            if number // 2 % 2:
                self.step(self.read_repeatedly, users[name], name)
        self.exercised.update(lease_counts(self.options.metrics, self.options.limit) - before)
        return users

    def lose_reader(self, number, names):
        self.reader.hold(names[0], writable=False)
        self.kill_reader()
        if number % 2 == 0:
            self.boot_reader()
        for name in names:
            self.model.names[name].history.add("the reader's reboot" if self.reader else "the reader's death")

    def round(self, number, names, rested_at):
        self.journal.add(f"round {number}")
        self.pool = list(self.common)
        if self.reader_dies and not self.reader:
            self.boot_reader()
        time.sleep(max(0, rested_at - time.monotonic()))
        readers_names = names[:len(names) // 2] if self.reader_dies else []
        users = self.browse(names, readers_names)
        if self.reader_dies:
            self.lose_reader(number, readers_names)

        steps = self.random_steps() + [functools.partial(self.step, self.rotate, users[name], name) for name in names]
        steps = self.shuffled(steps)
        if self.faults:
            self.strike(self.faults[number % len(self.faults)], steps, names)
        else:
            for step in steps:
                step()

    def strike(self, fault, steps, names):
        """Runs the steps, and the fault beside them."""
        victim = self.random.randrange(len(self.hosts))
        for kind in (self.remove_under_holder, self.remove_own_open_file) if self.holders else ():
            self.survivors.append(self.step(kind, self.hosts[victim]))
        # The first fault of each kind finds all leases in place. Later ones may strike in the middle of the work.
        is_early = not self.exercised[fault] or self.toss()
        before = 0 if is_early else self.random.randrange(len(steps) // 3)
        for step in steps[:before]:
            step()
        for name in names:
            if name not in self.pool:
                self.model.names[name].history.add("a fault")
        action, role = fault.split("_", 1)
        self.shell.do("aim", role, victim, self.random.randrange(1 << 15))
        self.shell.begin(f"{action}_victim", 0 if is_early else self.random.randrange(100) / 1000)
        time.sleep(SETTLING_S if is_early else 0)
        for step in steps[before:len(steps) * 2 // 3]:
            step()
        self.shell.finish()
        self.exercised[fault] += 1
        for hold in self.survivors:
            self.step(self.use_hold, hold.host, hold)
            self.exercised["removed files kept through a fault"] += 1
        self.survivors = []
        for step in steps[len(steps) * 2 // 3:]:
            step()

    def begin(self):
        self.hosts = [self.connect("client", 0), self.connect("other", 1)]
        for directory in [*self.directories, "padding"]:
            self.hosts[0].expect(("mkdir", directory))
        for host, kind in itertools.product(self.hosts, LOCK_KINDS):
            self.guards[host, kind] = host.expect(("hold", kind, os.O_RDWR | os.O_CREAT))["descriptor"]

    def end(self):
        self.journal.add("the last check")
        for hold in self.live_holds():
            self.step(self.use_hold, hold.host, hold)
            self.step(self.release, hold.host, hold)
        for host, name in itertools.product(self.hosts, self.pool):
            host.read(name)
        self.kill_reader()
        self.boot_reader()
        for directory in self.directories:
            self.reader.check_directory(directory)

    def fewest_rounds(self):
        return max(2, len(self.faults))

    def run(self):
        self.begin()
        resting = [self.make_resting(0), self.make_resting(1)]
        for step in self.shuffled(self.random_steps()):
            step()
        for number in itertools.count():
            self.round(number, *resting[number])
            if number + 1 >= self.fewest_rounds() and self.journal.elapsed() >= self.options.seconds:
                break
            self.fill_block(f"before-{number + 2}")
            resting.append(self.make_resting(number + 2))
        self.end()
        if missing := [what for what in self.claims() if not self.exercised[what]]:
            raise Failure(f"the run has not exercised: {', '.join(missing)}")
        return number + 1

    def summary(self):
        return ", ".join(f"{what} {count}" for what, count in sorted(self.exercised.items()))

    def claims(self):
        claims = [kind.__name__ for kind in self.kinds] + ["rotate"] + self.faults
        if self.holders:
            claims += ["uses of removed files", "old handles after the last close"]
        if self.reader_dies:
            claims += ["old handles after the reader's reboot", "old handles after the reader's death"]
        if self.faults:
            claims += ["old handles after a fault"] + ["removed files kept through a fault"] * self.holders
        if self.options.metrics:
            claims += ["leases granted", "reads under leases"]
        if self.options.delegations:
            claims += ["delegations"] + ["delegations of the reader"] * self.reader_dies
        return claims


def main(program_class):
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, required=True)
    parser.add_argument("--seconds", type=int, required=True, help="no further round begins after this time")
    parser.add_argument("--repeats", type=int, required=True, help="how often each host makes each kind of step in a round")
    parser.add_argument("--lease", type=int, required=True, help="the server's NFS lease in seconds")
    parser.add_argument("--limit", type=int, required=True, help="seconds after which a call counts as hung")
    parser.add_argument("--linger", type=float, default=0, help="seconds for which the server may honour an old handle")
    parser.add_argument("--faults", nargs="*", default=[], help="such as pause_leader; each strikes at least once")
    parser.add_argument("--metrics", nargs="*", default=[], help="HOST:PORT of front-ends that must get leases")
    parser.add_argument("--delegations", action="store_true", help="the hosts must get delegations")
    parser.add_argument("--without", nargs="*", default=[], choices=PARTS, help="parts to leave out")
    options = parser.parse_args()
    program = program_class(options)
    say(f"note: seed {options.seed}")
    try:
        rounds = program.run()
    except Failure as failure:
        for line in program.journal.lines:
            say(line)
        say("exercised so far: " + program.summary())
        say(f"FAILED: seed {options.seed}, step {program.steps}: {failure}")
        sys.exit(1)
    say("note: " + program.summary())
    say(f"checked: {program.steps} steps in {rounds} rounds, and {len(program.model.names)} names with empty caches")


if __name__ == "__main__":
    main(Program)
