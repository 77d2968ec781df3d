# Two clients take turns at a random program while a third reads and dies and servers fail: they see what close-to-open promises.
# quick: dev
# limit: 3600
# targets: dev cluster max_io
#
# TURNS_SEED repeats a program of the same set. TURNS_SECONDS is the time after which no round begins, once every fault has struck.
# TURNS_WITHOUT leaves out any of "holders reader faults", to narrow a failure down. A server at an address gets no faults.
# shellcheck source=/dev/null
. "$LAB_SOURCE/turns/serve.sh"
[[ $TARGET != max_io || $NFS_OPTIONS != *vers=4.0* ]] || fault_fail "Max I/O has no NFSv4.0"

seconds=60 repeats=4
is_short && seconds=0 repeats=1
read -r -a without <<<"${TURNS_WITHOUT:-}"

# Shards go on migrating, but only this case kills leaders: two that restart one node would start it twice.
if [[ $TARGET == max_io ]]; then churn_stop; KILL_EVERY_S=0 churn_start; fi
run_driver driver.py --seconds "${TURNS_SECONDS:-$seconds}" --repeats "$repeats" --without "${without[@]}"
status=$?
guest_kill reader
if [[ $TARGET == max_io ]]; then churn_stop; churn_start; fi
exit "$status"
