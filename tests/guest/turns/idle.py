"""Adds idle descriptors to the program of driver.py, to prove local opens. faults/idle_opens.sh runs it.

There are two sides, each with a front-end, a host that takes turns, and an idle mount of a third guest. The second
side's mount goes through a tunnel. In a round, one side opens files that have rested, the last ones just before a
server fails. The other side at once removes, replaces or denies them, and checks that their names lead to the new
files. The descriptors are read, locked and closed up to three rounds later.

A client that has locked gets no local opens for a minute, so each locks only in some rounds of a cycle.
"""

import collections
import dataclasses
import functools
import itertools
import os
import time

from driver import LOCK_KINDS, SETTLING_S, Program, main
from lab import AGENT_PORT, Agent, lease_counts
from model import Failure, Hold, Host

CYCLE = 12
# The rounds of a cycle in which each host locks. The side of a round is its parity.
LOCKING = {"idle": (6,), "tunnel": (7,), "client": (10, 11), "other": (10, 11)}
# The third guest dies with its descriptors in this round of every third cycle.
DEATH = 8
MOST_AGE = 3
# Files whose only use is to earn a lease and a claim. Each is opened once, since a third open earns a delegation.
WARMING_NAMES = 20
WARMING_PAUSE_S = 0.1
# A front-end registers the opens that are older than a second.
REGISTERED_S = 1.5
# For so long a second fault waits for a reclaim to begin.
RECLAIM_WAIT_S = 8
USER, STRANGER = 4001, 4002
FATES = ("removed", "replaced", "recreated", "denied", "given away", "appended to", "left alone", "written by its holder",
         "removed by its holder")
UNREADABLE = ("denied", "given away")


@dataclasses.dataclass(eq=False)
class Idle:
    """A file that USER has open for reading."""
    hold: Hold
    fate: str
    due: int
    # More descriptors of the same host, some for writing.
    more: list = dataclasses.field(default_factory=list)
    is_changed: bool = False
    lock: str = ""


class IdleProgram(Program):
    def __init__(self, options):
        super().__init__(options)
        self.is_openefs = bool(options.metrics)
        self.idlers, self.idles, self.boots = [], [], 0
        self.counted = collections.defaultdict(collections.Counter)
        self.reclaims = {}
        self.locking_kinds = [*self.kinds, self.wait_for_lock]
        # A descriptor of a file that others write needs locks too.
        self.lockless_kinds = [kind for kind in self.kinds
                               if kind not in (self.lock, self.contend, self.hold, self.use_hold, self.release)]
        self.kinds, self.may_lock = self.lockless_kinds, False
        if "kill_front_end" in self.faults:
            self.faults = ["kill_leader", "pause_leader"] + 2 * [
                "kill_front_end", "pause_front_end", "kill_front_end_with_open", "kill_front_end_in_reclaim", "kill_leader_in_reclaim"]
        self.cycle = []

    def fewest_rounds(self):
        return CYCLE

    def closable_holds(self):
        idle = [idle.hold for idle in self.idles]
        return [hold for hold in super().closable_holds() if hold not in idle]

    def wait_for_lock(self, host):
        kind = self.random.choice(LOCK_KINDS)
        owner = self.guard_owners.get(kind, host)
        waiter = self.other(owner)
        owner.expect(("try_lock", self.guards[owner, kind], kind))
        waiter.agent.begin("wait_for_lock", self.guards[waiter, kind], kind, False)
        time.sleep(SETTLING_S)
        owner.expect(("unlock", self.guards[owner, kind], kind))
        self.finish_call(waiter)
        self.guard_owners[kind] = waiter

    def finish_call(self, host):
        reply = host.agent.finish()
        if "error" in reply:
            raise Failure(f"{host.agent.said} gave {reply['error']}")
        return reply

    # What shows that the run has met local opens and reclaims.

    def address(self, side):
        return self.options.metrics[side % len(self.options.metrics):][:1] if self.is_openefs else []

    def count(self, addresses):
        """Returns what these front-ends have counted since they were last asked, or have started."""
        grown = collections.Counter()
        for address in addresses:
            counts = lease_counts([address], self.options.limit)
            grown += counts - self.counted[address]
            self.counted[address] = counts
        self.exercised.update(grown)
        return grown

    def count_reclaims(self):
        for host in self.hosts + self.idlers:
            sent = host.agent.call("requests_sent", "RECLAIM_COMPLETE")["count"]
            self.exercised[f"reclaims of {host.name}"] += sent - self.reclaims.get(host, sent)
            self.reclaims[host] = sent

    # The third guest.

    def boot_idlers(self):
        address = self.shell.do("start_agent", "idle", 0, AGENT_PORT)
        self.shell.do("start_second_agent", "idle", self.boots % 2 + 1, AGENT_PORT + 1)
        self.boots += 1
        self.idlers = [Host(name, Agent(name, address, self.journal, self.options.limit, AGENT_PORT + number), self.model)
                       for number, name in enumerate(("idle", "tunnel"))]
        self.model.holds = self.live_holds()
        self.count_reclaims()

    def kill_idlers(self):
        self.shell.do("guest_kill", "idle")
        self.idles = [idle for idle in self.idles if idle.hold.host not in self.idlers]
        self.idlers = []
        self.exercised["deaths of the third guest"] += 1

    # The life of an idle descriptor.

    def make_resting(self, number):
        maker = self.hosts[0]
        maker.expect(("mkdir", f"idle{number}"))
        labels = [f"warm-{index}" for index in range(WARMING_NAMES)] + ["delegated", "under-way"]
        for label in labels + [f"{role}-{index}" for role in ("turns", "idle") for index in range(len(FATES))]:
            maker.write(f"idle{number}/{label}", os.O_CREAT | os.O_EXCL, self.text(maker) if label not in labels else label + "\n", sync=False)
        for role, index in itertools.product(("turns", "idle"), range(len(FATES))):
            # Only the group lets USER read a file that is to be given away.
            name, fate = f"idle{number}/{role}-{index}", FATES[index]
            maker.expect(("chown", name, 0, USER))
            maker.expect(("chmod", name, 0o640 if fate in UNREADABLE else 0o666))
        return super().make_resting(number)

    def warm(self, number, side, holders):
        """Reads until the front-end has opened a file by itself for each holder."""
        self.count(self.address(side))
        for host in holders:
            for index in range(WARMING_NAMES):
                host.read(f"idle{number}/warm-{index}")
                if not self.is_openefs or self.count(self.address(side))["local opens"]:
                    break
                time.sleep(WARMING_PAUSE_S)

    def open_idle(self, host, name, fate, number):
        file = self.model.names[name]
        if self.toss():  # Linux opens a name that it knows by its handle.
            host.ask_attributes(name)
        descriptor = host.expect(("as_user", USER, "hold", name, os.O_RDONLY), inode=file.inode)["descriptor"]
        idle = self.keep(host, name, descriptor, fate, number)
        # Each mode is reclaimed by an OPEN of its own, and each user is an owner of its own.
        others = [(USER, os.O_RDONLY), (0, os.O_RDONLY)] + [(USER, os.O_WRONLY), (USER, os.O_RDWR)] * (fate not in UNREADABLE)
        for user, flags in self.shuffled(others)[:self.random.choice((0, 0, 0, 0, 1, 4))]:
            idle.more.append(host.expect(("as_user", user, "hold", name, flags), inode=file.inode)["descriptor"])
        return idle

    def keep(self, host, name, descriptor, fate, number):
        host.cached[name] = self.model.names[name]
        self.model.holds.append(Hold(host, name, self.model.names[name], descriptor, writable=False))
        self.idles.append(Idle(self.model.holds[-1], fate, number + self.random.randint(0, MOST_AGE)))
        return self.idles[-1]

    def open_delegated(self, host, number):
        """Under a delegation, the server hears of neither the open nor its lock."""
        name = f"idle{number}/delegated"
        self.read_repeatedly(host, name)
        descriptor = host.expect(("hold", name, os.O_RDONLY))["descriptor"]
        idle = self.keep(host, name, descriptor, "left alone", number)
        idle.due = number
        self.take_lock(idle)
        return idle

    def recall_in_fault(self, host, idle):
        """The holder has to send its lock just when it is asked to reclaim."""
        holder = idle.hold.host
        holder.agent.begin("ask_server")
        self.check_lock(host, idle, True)
        self.finish_call(holder)

    def take_lock(self, idle):
        idle.lock = idle.lock or self.random.choice(LOCK_KINDS)
        idle.hold.host.expect(("wait_for_lock", idle.hold.descriptor, idle.lock, True))

    def change(self, host, idle, witness=None):
        """The witness has the name in its cache."""
        name, holder = idle.hold.name, idle.hold.host
        idle.is_changed = True
        self.exercised[f"idle files {idle.fate}"] += 1
        {"removed": lambda: host.unlink(name),
         "replaced": lambda: self.replace(host, name),
         "recreated": lambda: self.recreate(host, name),
         "denied": lambda: host.expect(("chmod", name, 0o600)),
         "given away": lambda: host.expect(("chown", name, STRANGER, STRANGER)),
         "appended to": lambda: self.append(host, name),
         "left alone": lambda: None,
         "written by its holder": lambda: holder.expect(("as_user", USER, "write", name, os.O_APPEND, "more\n", True),
                                                        size=len(idle.hold.file.data) + len("more\n")),
         "removed by its holder": lambda: holder.unlink(name)}[idle.fate]()
        if idle.fate == "written by its holder":
            idle.hold.file.data += "more\n"
        if witness and not self.model.links(idle.hold.file):
            idle.hold.file.is_hidden = self.is_openefs
            idle.hold.file.history.add("a removal under an idle descriptor")
            self.random.choice((witness.read, functools.partial(self.append, witness)))(name)
            host.read(name)

    def use_idle(self, host, idle, locks):
        """HOST is of the other side."""
        hold, holder = idle.hold, idle.hold.host
        if not idle.is_changed:
            self.change(host, idle)
        if idle.fate in UNREADABLE:
            holder.expect(("as_user", USER, "read", hold.name), error="EACCES")
            # Linux's server checks the mode at each READ, unless the user owns the file.
            if self.toss() or not self.is_openefs:
                host.expect(("chmod", hold.name, 0o644))
        if idle.lock or locks:
            self.take_lock(idle)
            self.check_lock(host, idle, True)
            holder.expect(("read_held", hold.descriptor, None), data=hold.file.data)
            holder.expect(("unlock", hold.descriptor, idle.lock))
            self.check_lock(host, idle, False)
        for descriptor in idle.more:
            holder.expect(("close", descriptor))
        if not hold.behind:
            holder.read_held(hold, None)
        holder.expect(("read_direct", hold.descriptor), data=hold.file.data)
        holder.release(hold)
        self.idles.remove(idle)
        holder.read(hold.name)

    def check_lock(self, host, idle, locked):
        if self.model.links(idle.hold.file):
            host.expect(("is_locked", idle.hold.name), locked=locked)
            self.exercised["locks of idle descriptors"] += 1

    def use_due(self, number):
        for idle in [idle for idle in self.idles if idle.due <= number]:
            holder = idle.hold.host
            side = (self.hosts + self.idlers).index(holder) % 2
            self.step(self.use_idle, self.hosts[1 - side], idle, number % CYCLE in LOCKING[holder.name])

    # The faults.

    def aim(self, fault, side):
        """Returns the leader if the fault needs it."""
        leader = self.shell.do("aim", "leader", side, 0) if fault == "kill_front_end_with_open" else None
        role = "leader" if fault.endswith("leader") else "process" if fault.endswith("process") else "front_end"
        self.shell.do("aim", role, side, 0)
        return leader

    def begin_fault(self, fault, side, number, leader):
        if fault.startswith("pause"):  # A lease lasts 2.25 s.
            self.shell.begin("pause_victim", 0, self.random.choice((2, 2.3, 4, 4)))
        elif leader:
            self.shell.do("stop_leader", leader)
            self.idlers[side].agent.begin("hold", f"idle{number}/under-way", os.O_RDWR)
            time.sleep(SETTLING_S / 2)
            self.shell.begin("kill_victim_before_leader", 3)
        else:
            self.shell.begin("kill_victim", 0, 4 if fault.endswith("in_reclaim") else self.random.choice((0, 1, 4)))
        if fault.startswith("kill") and fault != "kill_leader":
            self.counted.pop(*self.address(side))
        time.sleep(SETTLING_S / 3)

    def strike_in_reclaim(self, fault, side):
        self.shell.finish()
        role = "leader" if "leader" in fault else "front_end"
        self.shell.do("aim", role, side, 0)
        callers = self.idlers[side], self.hosts[side]
        for host in callers:
            host.agent.begin("ask_server")
        deadline = time.monotonic() + RECLAIM_WAIT_S
        while not self.count(self.address(side))["reclaimed opens"] and time.monotonic() < deadline:
            time.sleep(0.02)
        self.shell.begin("kill_victim", 0, 1)
        if role == "front_end":
            self.counted.pop(*self.address(side))
        for host in callers:
            self.finish_call(host)

    def next_fault(self):
        self.cycle = self.cycle or self.shuffled(self.faults)
        return self.cycle.pop() if self.cycle else None

    def open_and_strike(self, number, fault):
        """Returns while the fault lasts."""
        side = number % 2
        holders, changer, witness = (self.hosts[side], self.idlers[side]), self.hosts[1 - side], self.idlers[1 - side]
        plans = self.shuffled([(host, f"idle{number}/{role}-{index}", fate, number)
                               for host, role in zip(holders, ("turns", "idle")) for index, fate in enumerate(FATES)])
        for _, name, _, _ in plans:
            witness.read(name)
        leader = self.aim(fault, side) if fault else None
        self.warm(number, side, holders)
        delegated = self.open_delegated(holders[1], number) if number % CYCLE in LOCKING[holders[1].name] else None
        opened = [self.open_idle(*plan) for plan in plans[:len(plans) // 3]]
        time.sleep(REGISTERED_S)
        self.count(self.options.metrics)
        opened += [self.open_idle(*plan) for plan in plans[len(plans) // 3:]]
        self.exercised["local opens just before a fault"] += self.count(self.address(side))["local opens"]
        if fault:
            self.begin_fault(fault, side, number, leader)
        if delegated and not leader and self.random.random() < 0.7:
            self.step(self.recall_in_fault, changer, delegated)
        for idle in opened:
            if self.random.random() < 0.8 and "holder" not in idle.fate:
                self.step(self.change, changer, idle, witness)
        if leader:
            self.keep(holders[1], f"idle{number}/under-way", self.finish_call(holders[1])["descriptor"], "removed", number)
        if fault and fault.endswith("in_reclaim"):
            self.strike_in_reclaim(fault, side)

    # The rounds.

    def set_locking(self, may_lock):
        if self.may_lock and not may_lock:
            for hold in self.closable_holds():
                self.step(self.release, hold.host, hold)
            for kind, owner in self.guard_owners.items():
                owner.expect(("unlock", self.guards[owner, kind], kind))
            self.guard_owners = {}
        self.may_lock = may_lock
        self.kinds = self.locking_kinds if may_lock else self.lockless_kinds

    def round(self, number, names, rested_at):
        self.journal.add(f"round {number}")
        self.pool = list(self.common)
        self.set_locking(number % CYCLE in LOCKING["client"])
        if not self.idlers:
            self.boot_idlers()
        if number % CYCLE in LOCKING["idle"] + LOCKING["tunnel"]:
            time.sleep(max(0, rested_at - time.monotonic()))
        users = self.browse(names, [])
        fault = self.next_fault()
        self.open_and_strike(number, fault)
        if number % (3 * CYCLE) == DEATH:
            self.count_reclaims()
            self.kill_idlers()
        steps = self.random_steps() + [functools.partial(self.step, self.rotate, users[name], name) for name in names]
        steps = self.shuffled(steps + [functools.partial(self.use_due, number)])
        for step in steps:
            step()
        if fault:
            self.shell.finish()
            self.exercised[fault] += 1
        self.count(self.options.metrics)
        self.count_reclaims()

    def browse(self, names, readers_names):
        users = dict(zip(names, itertools.cycle(self.shuffled(self.hosts))))
        for name in names:
            users[name].read(name)
        return users

    def begin(self):
        super().begin()
        self.count(self.options.metrics)
        self.exercised.clear()

    def end(self):
        for idle in self.idles:
            idle.due = 0
        self.use_due(LOCKING["idle"][0])
        super().end()
        for (host, _), descriptor in self.guards.items():
            host.expect(("close", descriptor))
        self.shell.do("await_no_state")

    def claims(self):
        claims = [kind.__name__ for kind in self.locking_kinds] + [f"idle files {fate}" for fate in FATES] + self.faults
        claims += ["locks of idle descriptors", "deaths of the third guest"]
        if self.is_openefs:
            claims += ["old handles after a removal under an idle descriptor", "delegations"]
            claims += ["local opens", "local opens just before a fault", "reclaimed opens"] + [f"reclaims of {name}" for name in LOCKING]
        return claims


if __name__ == "__main__":
    main(IdleProgram)
