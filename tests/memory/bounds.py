"""The memory bounds that the manual states."""

import re
from pathlib import Path

SIZING = Path(__file__).resolve().parents[2] / "docs/operators/sizing.md"
ROLES = {"frontend": "Front-end", "metadata": "Metadata node", "datanode": "Data node", "control": "Control node"}


def to_bytes(size):
    """Of a size such as "2 GiB", "512Mi" or "2g"."""
    number, unit = re.fullmatch(r"(\d+) ?([MG])i?B?", size, re.I).groups()
    return int(number) << (20 if unit.upper() == "M" else 30)


def stated(column):
    """Bytes by role, from the column "Bound" or "Busy"."""
    lines = SIZING.read_text().split("## Memory\n")[1].split("\n\n")[0].strip().splitlines()
    head, _, *rows = ([cell.strip(" *") for cell in line.strip("|").split("|")] for line in lines)
    sizes = {row[0]: to_bytes(row[head.index(column)]) for row in rows}
    return {role: sizes[name] for role, name in ROLES.items()}
