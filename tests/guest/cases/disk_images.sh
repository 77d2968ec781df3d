# On a mount with default options, tar, bsdtar and qemu-img copy sparse disk images without a wrong byte.
# quick: dev
# targets: dev cluster max_io
# shellcheck shell=bash
usual_options=$NFS_OPTIONS
trap 'NFS_OPTIONS=$usual_options; remount_export' EXIT
NFS_OPTIONS=rw
remount_export
must grep -q " $EXPORT nfs4 .*vers=4.2" /proc/mounts

# No record is aligned to a sector. One image ends with a hole and the other with data.
make_images() {
  /usr/bin/python3 -S - "$(sized 4 128)" "$@" <<'PYTHON'
import os, random, sys
mebibytes = int(sys.argv[1])
for directory in sys.argv[2:]:
    os.mkdir(directory)
    source = random.Random(1)
    for name, trailer in ("a.img", b""), ("b.img", b"end"):
        with open(f"{directory}/{name}", "wb", buffering=0) as image:
            for index in range(mebibytes):
                image.seek((index << 20) + source.randrange(1, 900_000, 2))
                image.write(source.randbytes((100_000, 6, 5_000)[index % 3]))
                os.fsync(image.fileno())
            image.truncate(image.seek((mebibytes << 20) - len(trailer)))
            image.write(trailer)
PYTHON
}
must make_images images /run/work/expected
remount_export

copies=(raw qcow2)
must mkdir "${copies[@]}"
for image in a.img b.img; do
  must qemu-img convert -f raw -O raw "images/$image" "raw/$image"
  must qemu-img convert -f raw -O qcow2 "images/$image" "$image.qcow2"
  must qemu-img convert -f qcow2 -O raw "$image.qcow2" "qcow2/$image"
done

must tar --sparse -C images -cf tar.tar a.img b.img
must bsdtar -C images -cf bsdtar.tar a.img b.img
for writer in tar bsdtar; do
  must test "$(stat -c %s "$writer.tar")" -lt $(($(stat -c %s images/a.img) / 4))
  for reader in tar bsdtar; do
    copies+=("$writer-to-$reader")
    must mkdir "${copies[-1]}"
    must "$reader" -C "${copies[-1]}" -xf "$writer.tar"
  done
done

remount_export
for copy in images "${copies[@]}"; do must diff -r /run/work/expected "$copy"; done
checked "archives skip the holes, and these copies equal the originals: ${copies[*]}"
