# A listing ends, and has every name, although each entry is renamed aside and back as it is read (xfstests generic/736).
# quick: dev
# limit: 900
# The directory must not fit into one reply. The quick form makes the replies small instead of the directory large.
files=$(sized 300 5000)
mkdir -p /run/listing
must mount.nfs4 "$(cat /run/nfs-source)" /run/listing -o "$NFS_OPTIONS,nosharecache,rsize=$(sized 8192 1048576)"
trap 'umount -i /run/listing' EXIT

must /usr/bin/python3 -IS - "/run/listing${PWD#"$EXPORT"}" "$files" <<'PYTHON'
import os, sys
os.chdir(sys.argv[1])
names = {f"{number:0250}" for number in range(int(sys.argv[2]))}
os.mkdir("d")
open("seed", "w").close()
for name in names:
    os.link("seed", f"d/{name}")
seen = []
for entry in os.scandir("d"):
    os.rename(entry.path, "d/aside")
    os.rename("d/aside", entry.path)
    seen.append(entry.name)
    if len(seen) >= 3 * len(names):
        sys.exit(f"  FAILED: {len(names)} files have given {len(seen)} entries and no end")
for what, listed in ("while it changed", seen), ("afterwards", os.listdir("d")):
    if set(listed) != names:
        sys.exit(f"  FAILED: the listing {what} is wrong in {len(names ^ set(listed))} names")
print(f"  note: {len(names)} files gave {len(seen)} entries")
PYTHON
checked "the listing ends and has every name"
