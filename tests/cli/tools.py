"""Third-party clients in pinned versions, which tests/tools/get installs on first use."""

import os
import subprocess

import dev

GET = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "tools", "get")


def directory_of(name):
    """Returns None if the tool's package manager is missing. Raises if the installation fails."""
    done = subprocess.run([GET, name], stdout=subprocess.PIPE, text=True)
    if done.returncode == dev.SKIPPED:
        return None
    done.check_returncode()
    return done.stdout.strip()
