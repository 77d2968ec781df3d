"""Hosts of one's own on one machine: each a set of namespaces with a root file system over this machine's, an address on a
common network, and a systemd that runs as its first process. Packages are installed there as anywhere.

Needs root, overlayfs, a cgroup hierarchy of version 2 and systemd's program; cannot_run() says what is missing.
"""

import contextlib
import functools
import os
import shutil
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "cli"))
import waiting  # noqa: E402

SYSTEMD = "/lib/systemd/systemd"
PATIENCE_S = 180
NET = "10.88"

# The new root gets what a kernel gives, and a /run and /tmp of its own; then systemd takes over.
BOOT = r"""
set -e
root=$1 name=$2 is_first=$3
mount --rbind "$root" "$root"
mount -t proc proc "$root/proc"
mount -t sysfs sysfs "$root/sys"
mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
mount -t tmpfs tmpfs "$root/run"
mount -t tmpfs tmpfs "$root/tmp"
mount -t tmpfs tmpfs "$root/dev"
for device in null zero full random urandom tty; do touch "$root/dev/$device"; mount --bind "/dev/$device" "$root/dev/$device"; done
mkdir -p "$root/dev/pts" "$root/dev/shm"
mount -t devpts -o newinstance,ptmxmode=0666 devpts "$root/dev/pts"
ln -s pts/ptmx "$root/dev/ptmx"
mount -t tmpfs tmpfs "$root/dev/shm"
mkdir -p "$root/run/old"
cd "$root"
pivot_root . run/old
umount -l /run/old
[ "$is_first" = False ] || rm -rf /etc/openefs /var/lib/openefs  # from the overlay alone: the machine may run an openefs of its own
mount --make-rshared /  # as on a host; credentials of units need it
hostname "$name"
echo "$name" >/etc/hostname
export container=openefs-test
exec /lib/systemd/systemd --system --unit=basic.target --log-target=journal --show-status=0 \
  "systemd.setenv=OPENEFS_TEST_SCALE=$OPENEFS_TEST_SCALE" </dev/null >/dev/null 2>&1
"""


def run(*command, check=True, timeout=PATIENCE_S, **options):
    finished = subprocess.run(command, capture_output=True, text=True, timeout=timeout, stdin=subprocess.DEVNULL, **options)
    if check and finished.returncode != 0:
        raise AssertionError("%s: %s%s" % (" ".join(command), finished.stdout[-2000:], finished.stderr[-2000:]))
    return finished


wait_for = functools.partial(waiting.wait_for, limit_s=PATIENCE_S)


def cgroup_root():
    with open("/proc/self/mountinfo") as mounts:
        for line in mounts:
            if " - cgroup2 " in line:
                return line.split()[4]
    return None


def cannot_run():
    """One line, or None."""
    if os.geteuid() != 0:
        return "needs root"
    for program in ("ip", "unshare", "nsenter", "dpkg"):
        if shutil.which(program) is None:
            return "there is no " + program
    if not os.path.exists(SYSTEMD):
        return "there is no systemd"
    if cgroup_root() is None or not os.access(cgroup_root(), os.W_OK):
        return "there is no cgroup hierarchy of version 2"
    with tempfile.TemporaryDirectory(prefix="openefs-hosts-") as directory:
        tried = run("unshare", "-m", "-p", "-f", "-n", "-C", "sh", "-c",
                    "mount -t tmpfs tmpfs $0 && mkdir $0/up $0/work $0/root && "
                    "mount -t overlay overlay -o lowerdir=/,upperdir=$0/up,workdir=$0/work $0/root", directory, check=False)
        return None if tried.returncode == 0 else "namespaces and overlays are not allowed: " + tried.stderr.strip()


class Host:
    def __init__(self, hosts, number):
        self.hosts = hosts
        self.number = number
        self.name = "host%d" % number
        self.zone = "az-" + "abc"[(number - 1) % 3]
        self.address = "%s.0.%d" % (NET, 10 + number)
        self.net = "%s-%d" % (hosts.net, number)
        self.directory = os.path.join(hosts.directory, self.name)
        self.root = os.path.join(self.directory, "root")
        self.cgroup = os.path.join(cgroup_root(), self.net)

    def start(self):
        self.connect()
        for name in ("up", "work", "root"):
            os.makedirs(os.path.join(self.directory, name))
        run("mount", "-t", "overlay", "overlay", "-o",
            "lowerdir=%s,upperdir=%s/up,workdir=%s/work" % (self.hosts.system, self.directory, self.directory), self.root)
        self.boot(is_first=True)

    def boot(self, is_first):
        os.makedirs(self.cgroup, exist_ok=True)
        # Its first process is the child of unshare, which ends with it.
        enter = 'echo $$ >"$1/cgroup.procs"; shift; exec "$@"'
        self.process = subprocess.Popen(
            ["nsenter", "--net=/run/netns/" + self.net, "sh", "-c", enter, "sh", self.cgroup,
             "unshare", "-m", "-p", "-f", "-u", "-i", "-C", "--kill-child", "--propagation", "private",
             "bash", "-c", BOOT, "boot", self.root, self.name, str(is_first)], stdin=subprocess.DEVNULL)
        self.pid = wait_for(self.first_process, self.name + " has a first process")
        wait_for(lambda: self.run("systemctl", "is-active", "--quiet", "basic.target", check=False).returncode == 0,
                 self.name + " is up")

    def connect(self):
        run("ip", "netns", "add", self.net)
        run("ip", "-n", self.hosts.net, "link", "add", self.name, "type", "veth", "peer", "name", "eth0", "netns", self.net)
        run("ip", "-n", self.hosts.net, "link", "set", self.name, "master", "br0", "up")
        run("ip", "-n", self.net, "link", "set", "lo", "up")
        run("ip", "-n", self.net, "link", "set", "eth0", "up")
        run("ip", "-n", self.net, "addr", "add", self.address + "/16", "dev", "eth0")

    def first_process(self):
        children = run("pgrep", "-P", str(self.process.pid), check=False).stdout.split()
        if not children or os.readlink("/proc/%s/exe" % children[0]) != os.path.realpath(SYSTEMD):
            return None
        return children[0]

    def command(self, *words):
        return ["nsenter", "-t", self.pid, "-m", "-p", "-n", "-u", "-i", "-C", "--", *words]

    def run(self, *words, **options):
        return run(*self.command(*words), **options)

    def install(self, package):
        name = os.path.join("/var/tmp", os.path.basename(package))
        self.copy(package, name)
        if name.endswith(".deb"):
            return self.run("dpkg", "-i", name)
        if name.endswith(".rpm"):
            return self.run("rpm", "--upgrade", name)
        return self.run("sh", "-ec", 'umask 077; mkdir -p "$0.d"; cd "$0.d"; tar -xf "$0"; openefs-*/install; rm -r "$0.d"', name)

    def copy(self, source, target):
        with open(source, "rb") as file:
            subprocess.run(self.command("sh", "-c", 'cat >"$0"', target), stdin=file, check=True, timeout=PATIENCE_S)

    def log(self):
        return self.run("journalctl", "--no-pager", "--quiet", "-o", "cat", "-u", "openefs-*", "-n", "60", check=False).stdout

    def power_off(self):
        if getattr(self, "process", None) is not None:
            self.process.kill()
            self.process.wait()
        wait_for(lambda: not self.processes(), self.name + " has ended", limit_s=20)
        for directory, _, _ in os.walk(self.cgroup, topdown=False):
            wait_for(lambda: self.removed(directory), directory + " is empty", limit_s=20)

    def stop(self):
        self.power_off()
        run("umount", "-l", self.root, check=False)
        run("ip", "netns", "delete", self.net, check=False)

    @staticmethod
    def removed(group):
        """A process that has ended belongs to its group for another moment."""
        try:
            os.rmdir(group)
            return True
        except OSError:
            return False

    def processes(self):
        found = []
        for directory, _, files in os.walk(self.cgroup):
            if "cgroup.procs" in files:
                with open(os.path.join(directory, "cgroup.procs")) as file:
                    found += file.read().split()
        return found


class Hosts:
    """A network with hosts; clients live in the namespace `net`. The hosts start with the files of the root `system`."""

    def __init__(self, system="/"):
        self.system = system
        self.net = "efst%d" % os.getpid()
        self.directory = tempfile.mkdtemp(prefix="openefs-hosts-", dir="/var/tmp")
        run("mount", "-t", "tmpfs", "tmpfs", self.directory)
        run("ip", "netns", "add", self.net)
        run("ip", "-n", self.net, "link", "add", "br0", "type", "bridge")
        run("ip", "-n", self.net, "link", "set", "br0", "up")
        run("ip", "-n", self.net, "link", "set", "lo", "up")
        run("ip", "-n", self.net, "addr", "add", NET + ".0.1/16", "dev", "br0")
        self.hosts = []

    def add(self, package):
        host = Host(self, len(self.hosts) + 1)
        self.hosts.append(host)
        host.start()
        host.install(package)
        return host

    def outside(self, *words):
        """A command line that runs where clients are."""
        return ["nsenter", "--net=/run/netns/" + self.net, "--", *words]

    def close(self):
        """Whatever one host does, the others end, too."""
        with contextlib.ExitStack() as steps:
            steps.callback(os.rmdir, self.directory)
            steps.callback(run, "umount", "-l", self.directory, check=False)
            steps.callback(run, "ip", "netns", "delete", self.net, check=False)
            for host in self.hosts:
                steps.callback(host.stop)
