"""The small and the large cluster: filled once, through NFS and the API, and copied for each run."""

import concurrent.futures
import contextlib
import importlib
import json
import pathlib
import shutil
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/cli"))
launcher: Any = importlib.import_module("launcher")
nfs: Any = importlib.import_module("nfs_client")
wait_for: Any = importlib.import_module("waiting").wait_for

SIZES = {"small": (3, 1_000), "medium": (100, 100_000), "large": (1_000, 1_000_000)}  # file systems, files
WORKERS = 8
FILES_PER_REQUEST = 5  # three operations each, in a session that allows 16


def start(program: pathlib.Path, directory: pathlib.Path) -> Any:
    dev = launcher.Dev.__new__(launcher.Dev)
    vars(dev).update(program=str(program), directory=str(directory), options=("--api-limits", "file_systems=2000"),
                     metrics="", variables={}, api_host="127.0.0.1", api_port=launcher.free_port())
    dev.start()
    return dev


def mount(dev: Any, name: str) -> Any:
    described = json.loads(dev.run("fs", "describe", name, "--json").stdout)
    return nfs.Client((described["MountTargets"][0]["IpAddress"], dev.nfs_port))


def create_files(dev: Any, numbers: range) -> None:
    client = mount(dev, "big")
    directory = nfs.putfh(client.mount("names"))
    opening = nfs.u32(18, 0, 3, 0) + client.owner + nfs.u32(1, 0) + nfs.mode_attribute(0o644) + nfs.u32(0)
    for first in range(0, len(numbers), FILES_PER_REQUEST):
        names = (f"{number * 2654435761 % 2 ** 32:08x}.{number}" for number in numbers[first:first + FILES_PER_REQUEST])
        client.repeat(client.request, *(operation for name in names
                                        for operation in (directory, opening + nfs.text(name), nfs.u32(4, 0) + nfs.CURRENT)))


def fill(dev: Any, file_systems: int, files: int) -> None:
    dev.run("fs", "create", "big").check_returncode()
    client = mount(dev, "big")
    client.mkdir(client.mount(), "names")
    efs, subnet = dev.client("efs"), dev.client("ec2").describe_subnets()["Subnets"][0]["SubnetId"]

    def create_file_system(name: str) -> None:
        made = efs.create_file_system(CreationToken=name, Tags=[{"Key": "Name", "Value": name}])["FileSystemId"]
        wait_for(lambda: efs.describe_file_systems(FileSystemId=made)["FileSystems"][0]["LifeCycleState"] == "available", name)
        efs.create_mount_target(FileSystemId=made, SubnetId=subnet)
        efs.create_access_point(FileSystemId=made, ClientToken=name)

    with concurrent.futures.ThreadPoolExecutor(WORKERS) as pool:
        list(pool.map(lambda first: create_files(dev, range(first, files, WORKERS)), range(WORKERS)))
        list(pool.map(create_file_system, (f"fs{number}" for number in range(file_systems - 2))))


@contextlib.contextmanager
def running(program: pathlib.Path, directory: pathlib.Path, size: str) -> Iterator[Any]:
    """Always at the same path, because a cluster records where its backup store is."""
    place, filled = directory / size, directory / f"{size}.filled"
    shutil.rmtree(place, ignore_errors=True)
    if not filled.exists():
        place.mkdir(parents=True)
        dev = start(program, place)
        try:
            fill(dev, *SIZES[size])
        finally:
            dev.end()
        place.rename(filled)
    subprocess.run(["cp", "-a", filled, place], check=True)
    dev = start(program, place)
    try:
        yield dev
    finally:
        dev.stop()
