# NFSv4.2 with everyday tools: extended attributes, holes, and copies that move no data.
# quick: dev max_io
# targets: dev cluster max_io
# shellcheck shell=bash
usual_options=$NFS_OPTIONS
trap 'NFS_OPTIONS=$usual_options; remount_export' EXIT
NFS_OPTIONS=${NFS_OPTIONS/vers=4.?/vers=4.2}
remount_export

sent() { awk -v name="$1:" '$1 == name { sum += $2 } END { print sum }' /proc/self/mountstats; }
used_kib() { du -k "$1" | cut -f1; }
xattrs() { (cd "$1" && getfattr -d . file sparse); }

must mkdir tree unpacked
must dd if=/dev/urandom of=/run/work/data bs=1M count=3 status=none
must cp /run/work/data tree/file
must truncate -s 16M tree/sparse
must dd if=/run/work/data of=tree/sparse bs=64K count=1 seek=100 conv=notrunc status=none
must setfattr -n user.colour -v blue tree
must setfattr -n user.empty tree/sparse
must setfattr -n user.binary -v "0s$(head -c 60000 /run/work/data | base64 -w0)" tree/file
must setfattr -n user.removed -v 1 tree/file
must setfattr -x user.removed tree/file
must_fail as "$ALICE" setfattr -n user.foreign -v 1 tree/file
remount_export
same "attributes" "$(xattrs tree | grep -o '^user[.a-z]*' | xargs)" "user.colour user.binary user.empty"

must rsync -aX --sparse tree/ synced
must tar --xattrs --sparse -cf /run/work/tar -C tree .
must tar --xattrs -xf /run/work/tar -C unpacked
must cp -a tree copied  # on Max I/O into another shard
remount_export
for copy in synced unpacked copied; do
  must diff -r tree "$copy"
  same "attributes of $copy" "$(xattrs "$copy" | md5sum)" "$(xattrs tree | md5sum)"
  must test "$(used_kib "$copy/sparse")" -le 128
done
checked "rsync -aX, tar --xattrs --sparse and cp -a keep attributes and holes"

must cd tree
must truncate -s 1T sparse
io_before="$(sent READ) $(sent WRITE)"
must cp --reflink=always file clone
must cp sparse sparse-copy
must cat file >file-copy  # copy_file_range
same "READs and WRITEs" "$(sent READ) $(sent WRITE)" "$io_before"
must test "$(sent COPY)" -gt 0
same "size" "$(stat -c %s sparse-copy)" $((1 << 40))
must cmp -n 8M sparse sparse-copy
checked "cp and cat copy without READ or WRITE, also a sparse terabyte"

must cp /run/work/data /run/work/punched
for name in file /run/work/punched; do
  must fallocate -p -o 1000 -l 2M "$name"
  must fallocate -l 4M "$name"
done
remount_export
must cmp file /run/work/punched
must test "$(used_kib file)" -lt 1100
must cmp clone /run/work/data
must cmp file-copy /run/work/data
checked "fallocate punches and extends a file, and its copies stay as they were"
