"""The commands of the program. The parts from `tree_size` on go through all files."""

import json
import pathlib
import re
import subprocess
import time
from collections.abc import Iterator

import actions
import clusters
import pages
from stopwatch import LIMIT_S, Stopwatch

_EXCUSED = {
    "it runs until it is stopped": "dev, metadata, datanode, frontend, control, relay, csi controller, csi node, bench",
    "it works on a client's mounts": "mount, acl get, acl set, acl restore, import set-modes, import check-modes",
    "it needs Kubernetes":
        "kubernetes set-up, kubernetes prepare-pod, kubernetes agent, kubernetes check-unused, kubernetes remove-old-stores",
    "it needs installed hosts":
        "cluster init, cluster join, cluster leave, cluster restart, cluster set-address, cluster format, cluster mirror, "
        "cluster recover, cluster replace-host, cluster replace-disk, cluster remove, cluster add-node, cluster add-replica, "
        "cluster replace-replica, cluster remove-replica, cluster certificates renew, cluster certificates revoke, "
        "cluster token create, cluster token revoke",
    "it needs an S3 server": "cluster bucket set, cluster bucket drain, cluster bucket take-over, backup undelete, backup renew-locks",
    "it needs a second cluster": "cluster peer add, cluster peer remove, backup attach, backup detach, backup take-over",
    "it needs a replication whose source went back in time": "replication resume",
    "it waits for a mail server or a webhook": "notices test",
}
EXCUSED = {reason: tuple(f"openefs {name}" for name in names.split(", ")) for reason, names in _EXCUSED.items()}
LIFE_CYCLE_ROUND_S = 11
STORE = "store --recovery-key key"


def listed(program: str, *command: str) -> Iterator[str]:
    text = subprocess.check_output([program, *command, "--help"], text=True)
    below = re.findall(r"^  (\S+)", text.partition("\nSubcommands:\n")[2].partition("\n\n")[0], re.M)
    if not below:
        yield " ".join(("openefs", *command))
    for word in below:
        yield from listed(program, *command, word)


def first(pattern: str, text: str) -> str:
    return str(re.findall(pattern, text)[0])


def file_system_commands(watch: Stopwatch) -> None:
    for name in "fs list", "fs usage", "fs ca", "replication list", "backup list", "backup jobs", "backup stores":
        watch.query(name)
    for name in "fs describe", "fs locks", "fs audit", "mount-target list", "access-point list", "quota list", "snapshot list":
        watch.query(name, "big")
    watch.query("top", "--once")
    watch.query("audit")
    watch.query("audit, of one resource", "--resource big")
    watch.command("fs create", "new")
    watch.command("fs update", "big --highest-mibps 2000")
    watch.command("mount-target delete", first(r"fsmt-\w+", watch.run("mount-target list new")))
    watch.command("mount-target create", "new")
    point = first(r"fsap-\w+", watch.command("access-point create", "big --path /app"))
    watch.command("access-point update", f"{point} --highest-mibps 10")
    watch.command("access-point delete", point)
    watch.command("fs delete", "new --mounted --yes")
    watch.command("backup policy", "big off")
    watch.command("backup schedule", "--keep-weekly 4")
    watch.command("replication protection", "big on")
    client = clusters.mount(watch.dev, "big")
    client.lock(*client.open(client.mount(), "locked-again"))
    watch.command("fs evict", "big " + first(r"\b[0-9a-f]{16}\b", watch.query("fs clients", "big")))


def snapshot_commands(watch: Stopwatch) -> None:
    watch.command("snapshot create", "big before")
    client = clusters.mount(watch.dev, "big")
    client.put(client.mount("names"), "added", b"text")
    watch.query("snapshot diff", "big before")
    watch.command("snapshot hold", "big before audit")
    watch.command("snapshot release", "big before audit")
    watch.command("snapshot restore", "big before")
    watch.command("snapshot delete", "big before")
    watch.command("snapshot policy", "big --no-schedules")


def cluster_commands(watch: Stopwatch) -> None:
    directory = pathlib.Path(watch.dev.directory)
    for name, text in ("passwd", "ann:x:1001:7::/:\n"), ("group", "staff:x:7:ann\n"), ("passphrase", "a long enough passphrase\n"):
        (directory / name).write_text(text)
    for name in ("cluster status", "cluster peer list", "cluster certificates list", "cluster token list", "access list",
                 "user-groups list", "notices list"):
        watch.query(name)
    watch.command("access delete", first(r"AWS_ACCESS_KEY_ID=(\w+)", watch.command("access create", "ann")))
    watch.command("user-groups set", "--passwd passwd --group group --force")
    watch.command("security-group members", "default --set 10.0.0.1")
    watch.command("notices set", "--webhook http://127.0.0.1:9/")
    watch.command("notices clear")
    watch.command("cluster set", "--rebuild-after 2h")
    watch.command("cluster backup-keys", "keys --passphrase-file passphrase")
    watch.query("cluster restore-keys", "keys --check --passphrase-file passphrase", located=False)
    watch.query("cluster maintenance check", "--all")
    watch.command("cluster maintenance start", "--all")
    watch.command("cluster maintenance end", "--all")
    watch.command("cluster drain", "--node 1 --no-wait")
    watch.run("cluster drain --node 1 --undo")
    watch.command("cluster transfer", "--to 2")
    watch.command("cluster upgrade")
    watch.command("cluster widen")
    watch.command("cluster resume-jobs")
    watch.command("cluster approve-deletion", "--yes")


def tree_size(watch: Stopwatch) -> None:
    watch.query("fs du", "big")
    watch.query("fs owners", "big")


def checks(watch: Stopwatch) -> None:
    watch.query("fsck")


def life_cycle(watch: Stopwatch) -> None:
    def index() -> None:
        watch.run("fs update big --ia-after 90")
        time.sleep(LIFE_CYCLE_ROUND_S)
        watch.settle(quiet_s=2)

    watch.time("openefs fs update, with a first life cycle", index)


def quotas(watch: Stopwatch) -> None:
    def count(subject: str) -> None:
        watch.run(f"quota set big {subject} --files 10M")
        clusters.wait_for(lambda: "counting" not in watch.run("quota list big").lower(), "the count", LIMIT_S)

    watch.time("openefs quota set", lambda: count("--path /names"))
    watch.command("quota delete", "big --path /names")
    watch.time("openefs quota set, for each directory", lambda: count("--each-in /names"))
    watch.run("quota delete big --each-in /names")


def backups(watch: Stopwatch) -> None:
    watch.command("backup set-store", STORE)
    point = json.loads(watch.command("backup create", "big --json"))["RecoveryPointArn"]
    second = json.loads(watch.command("backup create, of no change", "big --json"))["RecoveryPointArn"]
    watch.query("backup ls", f"{point} /names")
    watch.query("backup find", f"{point} '*.999'")
    watch.query("backup find, in all points", "big '*.999'")
    watch.query("backup inspect", STORE, located=False)
    watch.query("backup verify", STORE, located=False)
    watch.command("backup extract", f"{STORE} {point} extracted --path /names/00000000.0", located=False)
    actions.request(watch, "backup:DownloadRecoveryPointFile", f"POST {actions.OWN}/recovery-point-file",
                    {"RecoveryPointArn": point, "EncodedPath": "/names/00000000.0"}, service="backup")
    files = f"#/backups/ID/{point.rpartition(':')[2]}"
    pages.console(watch, {"console #/backups, of a file system": "#/backups/ID", "console #/backups, files": files + "/names"})
    watch.command("backup restore, of one file", f"{point} --into big --path /names/00000000.0")
    watch.command("backup delete", second)
    watch.command("backup verification", "--days 90")
    watch.command("backup rotate-key", f"{STORE} --new-recovery-key new-key")


def restores(watch: Stopwatch) -> None:
    point = json.loads(watch.run("backup create big --json"))["RecoveryPointArn"]
    watch.command("backup restore", f"{point} --name restored")


def copies(watch: Stopwatch) -> None:
    watch.command("fs create, from another", "copy --from big")
    watch.command("fs delete, with its files", "copy --mounted --yes")


def replication(watch: Stopwatch) -> None:
    watch.command("replication create", f"big --region {watch.dev.environment['AWS_DEFAULT_REGION']}")
    watch.command("replication sync", "big")
    watch.command("replication delete", "big")


def migration(watch: Stopwatch) -> None:
    if watch.size != "small":  # which has only one group for files
        watch.command("cluster migrate", f"{watch.big['FileSystemId']} --group 2")


def subnets(watch: Stopwatch) -> None:
    watch.command("cluster add-subnet", "az-a=127.9.0.0/16 --replace")


PARTS = (file_system_commands, snapshot_commands, cluster_commands, tree_size, checks, life_cycle, quotas, backups, restores, copies, replication,
         migration, subnets)
