# The host's /usr/include and /usr/share/doc, and a SQLite file written in small synced pieces, read back right after a restart.
# limit: 7200
# targets: dev
# shellcheck shell=bash source=/dev/null
. "$LAB_SOURCE/faults.sh"
command -v sqlite3 >/dev/null || { echo "sqlite3 is not installed"; exit 77; }
trees=(/usr/include /usr/share/doc) transactions=4000 limit_s=3400
is_short && trees=(/usr/include/linux/netfilter /usr/include/asm-generic /usr/share/doc/git) transactions=100 limit_s=300
work=$(mktemp -d "$LAB_DIR/real-tree.XXXX")
copy=/mnt/nfs/${work##*/}

# Each transaction appends a page and rewrites an old one. The same statements give the same bytes on the host.
{
  echo 'pragma synchronous = full; create table t (n integer primary key, body text);'
  for ((n = 1; n <= transactions; n++)); do
    echo "begin; insert into t values ($n, replace(hex(zeroblob(24)), '00', hex(sha3($n, 512))));"
    echo "update t set body = substr(body, 2) || '-' where n = $((1000003 % n + 1)); commit;"
  done
} >"$work/statements"
sqlite3 -bail "$work/database" <"$work/statements" || fault_fail "the host cannot make the database"
( . "$LAB_SOURCE/case.sh"; for tree in "${trees[@]}"; do tree_sums "$tree" || exit; done ) >"$work/sums" ||
  fault_fail "the host cannot read ${trees[*]}"

need_guest client 0 || exit
guest_exec client -t "$limit_s" "must mkdir $copy
  must cp -R --preserve=mode --parents ${trees[*]} $copy
  must sqlite3 -bail $copy/database <$work/statements" || exit
guest_stop client
target_stop
target_start_all || fault_fail "the server does not start again"

need_guest client 0 || exit
guest_exec client -t "$limit_s" "for tree in ${trees[*]}; do must tree_sums $copy\$tree; done >/run/sums
  must diff $work/sums /run/sums
  must cmp $work/database $copy/database
  same integrity \"\$(sqlite3 $copy/database 'pragma integrity_check')\" ok" || exit
echo "  checked: every byte of $(grep -cE '^[0-9a-f]{64} ' "$work/sums") files and of a database after $transactions transactions"
