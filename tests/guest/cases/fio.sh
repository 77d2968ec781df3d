# fio with verify=crc32c over random writes of 4 KiB to 1 MiB, buffered and direct, verified again after a remount.
# limit: 400
command -v fio >/dev/null || { echo "fio is not installed"; exit 77; }
readonly BUFFERED_MIB=$(sized 32 128) DIRECT_MIB=$(sized 16 64)
run_fio() {  # NAME DIRECT MIB EXTRA...
  fio --name="$1" --filename="$PWD/$1" --direct="$2" --size="$3m" --rw=randwrite --bsrange=4k-1m --blockalign=4k \
    --verify=crc32c --verify_fatal=1 --verify_state_save=0 --ioengine=psync --randseed=20261 --fsync_on_close=1 \
    --thread --output-format=terse "${@:4}" >/run/work/fio.out 2>&1 || { cat /run/work/fio.out; fail "fio $1"; }
}
run_fio buffered 0 "$BUFFERED_MIB" --do_verify=1
checked "$BUFFERED_MIB MiB buffered, written and verified"
run_fio direct 1 "$DIRECT_MIB" --do_verify=1
checked "$DIRECT_MIB MiB with O_DIRECT, written and verified"
remount_export
run_fio buffered 0 "$BUFFERED_MIB" --verify_only
run_fio direct 1 "$DIRECT_MIB" --verify_only
checked "both verified after a remount"
