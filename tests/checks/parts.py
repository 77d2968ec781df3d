"""What the release check and the long run consist of."""

import dataclasses
import shlex


@dataclasses.dataclass(frozen=True)
class Part:
    name: str
    minutes: int  # expected on two idle cores
    command: str  # for sh, in the repository's root; {seed} stands for the commit's seed

    def command_for(self, commit: str) -> str:
        return self.command.replace("{seed}", str(seed_of(commit)))


def seed_of(commit: str) -> int:
    """The first seven hex digits, so that the seeds that follow it fit into an int."""
    return int(commit[:7], 16)


def check_tests(name: str, minutes: int, variables: str = "", target: str = "") -> Part:
    """The tests that CMakeLists.txt in this folder registers for the part."""
    run = f"tests/harness/run.py build/release check-{name} -C check -L '^check-{name}$' --verbose"
    return Part(name, minutes, " ".join(f"./do setup {name} && ./do build release {target} && {variables} {run}".split()))


# The minutes leave out all builds.
RELEASE_CHECK = [
    Part("ci", 32, ".ci/run"),
    check_tests("system", 39, target="openefs"),
    check_tests("simulators", 8, "OPENEFS_FROM={seed}"),
    check_tests("turns", 9, "TURNS_SEED={seed}", "openefs"),
    check_tests("damage", 11, "OPENEFS_SEED={seed}", "openefs"),
    check_tests("promises", 27, "OPENEFS_SEED={seed}", "openefs"),
    check_tests("access", 3, target="openefs"),
    check_tests("guests", 7, target="openefs"),
    check_tests("manual", 10, target="openefs"),
    Part("ageing", 5, "./do test-long ageing --minutes 0 --no-space-checks --seed {seed}"
                      " --faults kill-leader lost-data-disk partial-partition bucket-down"),
    Part("upgrade", 10, "./do test-long upgrade -R 'rolling from'"),
    check_tests("packages", 12, target="openefs"),
    Part("fuzz", 4, "./do fuzz 30"),
    Part("asan", 30, "./do test-long asan"),
]


def long_part(name: str, minutes: int, variables: str = "") -> Part:
    return Part(name, minutes, f"{variables} ./do test-long {name}".strip())


def divided(name: str, variables: str, rest_minutes: int, **pieces: tuple[int, str]) -> list[Part]:
    """A part that no budget holds whole. Each piece has its minutes and a pattern; one more piece has all other tests."""
    command = long_part(name, 0, variables).command
    others = "|".join(pattern for _, pattern in pieces.values())
    return [*(Part(f"{name}/{piece}", minutes, f"{command} -R {shlex.quote(pattern)}") for piece, (minutes, pattern) in pieces.items()),
            Part(f"{name}/rest", rest_minutes, f"{command} -E {shlex.quote(others)}")]


LONG_RUN = [
    long_part("benches", 15),
    long_part("upgrade", 95),
    long_part("defaults", 50),
    long_part("hosts", 45),
    *divided("simulators", "OPENEFS_FROM={seed}", 110, cluster=(190, "cluster$|caching front-ends$")),
    long_part("damage", 60, "OPENEFS_SEED={seed}"),
    long_part("promises", 65),
    long_part("runbooks", 55),
    long_part("fsck", 5),
    long_part("packing", 2),
    *divided("guests", "", 180, cluster=(190, "guests: cluster$"), cluster42=(230, "guests: cluster, NFSv4.2$"),
             idle=(65, "guests: idle opens")),
    long_part("quotas", 2),
    long_part("memory", 10),
    long_part("partition", 2),
    long_part("s3", 20),
    Part("ageing", 45, "./do test-long ageing --seed {seed}"),
    long_part("asan", 90),
    long_part("tsan", 80),
    long_part("fuzz", 45),
    long_part("lab", 10),
    long_part("kubernetes", 175),
    long_part("packages", 15),
    long_part("debian13", 85),
    long_part("rocksdb", 25),
    long_part("arm64", 170),
]
