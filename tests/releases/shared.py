"""Where things are, and the helpers that these tests share with tests/cli."""

import importlib
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
SOURCE = HERE.parent.parent
FIRST, SECOND = "4417d8a", "dfcfc7c9"

sys.path.append(str(SOURCE / "tests" / "cli"))
opaque = importlib.import_module("nfs").opaque
u32 = importlib.import_module("nfs").u32
wait_for = importlib.import_module("waiting").wait_for
