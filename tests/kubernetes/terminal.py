"""An operator's terminal, with the manual beside it. Simulated nodes serve neither `kubectl exec` nor ssh, so this does.

usage: terminal.py kubectl|ssh ARGUMENT...
"""

import json
import os
import re
import sys
import tempfile

from control_plane import KUBE, PATIENCE_S, ROOT, api, helm_program, run

PAGES = "users/kubernetes.md", "operators/kubernetes.md", "users/volumes.md"


def blocks_of(heading, language="sh"):
    text = "".join((ROOT / "docs" / page).read_text() for page in PAGES)
    section, = re.findall(rf"^#+ {re.escape(heading)}\n(.*?)(?=^##? |^### |\Z)", text, re.M | re.S)
    return re.findall(rf"^```{language}\n(.*?)^```", section, re.M | re.S)


class Terminal:
    def __init__(self):
        self.home = KUBE / tempfile.mkdtemp(prefix="home.", dir=KUBE)
        (self.home / "bin").mkdir()
        (self.home / "deploy").symlink_to(ROOT / "deploy")
        (self.home / "bin/helm").symlink_to(helm_program())
        for name in "kubectl", "ssh":
            (self.home / "bin" / name).write_text(f'#!/bin/sh\nexec {sys.executable} -B {__file__} {name} "$@"\n')
            (self.home / "bin" / name).chmod(0o755)
        self.environment = os.environ | {"HOME": str(self.home), "KUBECONFIG": str(KUBE / "config"),
                                         "PATH": f"{self.home}/bin:{os.environ['PATH']}"}

    def type(self, commands, typed="", check=True):
        done = run("bash", "-ec", commands, cwd=self.home, env=self.environment, input=typed, check=False, timeout=PATIENCE_S)
        with open(KUBE / "terminal.log", "a") as log:
            log.write(f"$ {commands.strip()}\n{done.stdout}\n")
        assert not check or done.returncode == 0, f"{commands}\n{done.stdout}"
        return done

    def paste(self, heading, nth=0, names=None, **options):
        """Runs a block of the manual. `names` replaces its examples of names, sizes and addresses."""
        block = blocks_of(heading)[nth]
        for example, own in ({"REGISTRY": "localhost"} | (names or {})).items():
            block = block.replace(example, own)
        return self.type(block, **options)


def main(program, *words):
    if program == "ssh":
        command = [f"{KUBE}/nodes/{words[0]}{word}" if word.startswith("/") else word for word in words[1:]]
    elif words[2:3] == ("exec",):
        end = words.index("--")
        status = api("GET", f"/api/v1/namespaces/{words[1]}/pods/{words[end - 1]}")["status"]
        if status["phase"] != "Running":
            sys.exit("error: the pod does not run")
        command = json.loads((KUBE / "pods" / f"{words[end - 1]}.{status['podIP']}" / "exec").read_text())
        command[-1] = json.dumps(json.loads(command[-1]) | {"command": words[end + 1:]})
        if "-i" not in words[:end]:
            os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    else:
        command = [os.environ["PROGRAMS"] + "/bin/kubectl", *words]
    os.execvp(command[0], command)


if __name__ == "__main__":
    main(*sys.argv[1:])
