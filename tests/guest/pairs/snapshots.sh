# SQLite and git work while snapshots are taken. Each snapshot has a sound database and repository.
# quick: dev
# targets: dev max_io
# limit: 600
# shellcheck shell=bash disable=SC2016  # the guest expands its scripts
need_guest client 0 || exit
fail() { echo "  FAILED: $*"; exit 1; }
if [[ $TARGET == dev ]]; then
  openefs() { in_net "$LAB_NET" "$OPENEFS" "$@" --data-dir "$LAB_DIR/dev/data"; }
  fs=$(openefs fs list --quiet | head -n 1)
else
  fs=max-io
fi
if is_short; then names=(s1 s2 s3); else names=(s{1..9}); fi
enter='export GIT_CONFIG_GLOBAL=/dev/null HOME=/run/work
  git() { command git -c user.name=t -c user.email=t@example.org -c gc.auto=0 "$@"; }
  mkdir -p "$EXPORT/snapshots" && cd "$EXPORT/snapshots" || exit
'
inside() { guest_exec client -t 300 "$enter$1"; }

inside 'must sqlite3 base "create table t (body); create index i on t (body); create table total (n); insert into total values (0);"
  must git init -q repository
  echo old >note
  rm -f /run/work/stop /run/work/rows /run/work/commits
  same "before the first snapshot" "$(ls .snapshot)" ""' || exit
database=$(guest_start client "$enter"'until [[ -e /run/work/stop ]]; do
    must sqlite3 base "begin; insert into t values (randomblob(9000)); update total set n = n + 1; commit;"
    echo >>/run/work/rows
  done')
repository=$(guest_start client "$enter"'until [[ -e /run/work/stop ]]; do
    echo $((++n)) >"repository/f$((n % 3))"
    must git -C repository add . && must git -C repository commit -qm "$n"
    echo >>/run/work/commits
  done')
trap 'inside "touch /run/work/stop"' EXIT
for name in "${names[@]}"; do
  # Both have gone on since the last snapshot. What they have finished by now must be in this one.
  inside 'cd /run/work && touch mark && until [[ rows -nt mark && commits -nt mark ]]; do sleep 0.1; done
    echo "$(wc -l <rows) $(wc -l <commits)" >'"$name" || fail "the writers have stopped"
  openefs snapshot create "$fs" "$name" >/dev/null || fail "taking $name"
done
inside 'touch /run/work/stop'
for job in "$database" "$repository"; do guest_wait client "$job" 120 || fail "a writer"; done
openefs snapshot create "$fs" last >/dev/null || fail "taking the last one"

inside 'echo new >note && must rm -r base repository
  same "a listing" "$(ls -A)" note
  same snapshots "$(echo $(ls .snapshot))" "last '"${names[*]}"'"
  for name in '"${names[*]}"'; do
    read -r rows commits <"/run/work/$name"
    # A journal has to be rolled back, which needs a copy that can be written.
    mkdir "/run/work/$name.db" && must cp ".snapshot/$name"/base* "/run/work/$name.db"
    same "database of $name" "$(sqlite3 "/run/work/$name.db/base" "pragma integrity_check;
      select n >= $rows and n = (select count(*) from t) from total;" | xargs)" "ok 1"
    must git -C ".snapshot/$name/repository" fsck --full --strict --no-dangling --no-progress
    must test "$(git -C ".snapshot/$name/repository" rev-list --count HEAD)" -ge "$commits"
  done
  same "the database in place" "$(sqlite3 .snapshot/last/base "pragma integrity_check;")" ok
  checked "each snapshot has a sound database and repository, with all that was acknowledged"

  must_fail cmp -s note .snapshot/s1/note
  must cp .snapshot/s1/note note
  if [[ $NFS_OPTIONS == *vers=4.2* ]]; then
    must cp --reflink=always .snapshot/last/base base
    must cmp .snapshot/last/base base
  fi
  same "a file that was copied back" "$(cat note ../.snapshot/s1/snapshots/note | xargs)" "old old"
  same "the path" "$(cd .snapshot/s1/repository && ls "$EXPORT/.snapshot/s1/snapshots" >/dev/null && /bin/pwd)" "$PWD/.snapshot/s1/repository"
  must find .snapshot/s1 >/dev/null
  for change in "touch .snapshot/s1/x" "rm -f .snapshot/s1/note" "chmod 0 .snapshot/s1/note" "mkdir .snapshot/x"; do
    [[ $($change 2>&1) == *Read-only* ]] || fail "$change"
  done
  checked "cmp, cp, pwd and find work, and changes get EROFS"' || exit

for name in "${names[@]}" last; do openefs snapshot delete "$fs" "$name" >/dev/null || fail "deleting $name"; done
inside 'until [[ -z $(ls .snapshot) ]]; do sleep 0.2; done
  must_fail cat .snapshot/s1/note
  cd .. && must rm -r snapshots
  checked "deleted snapshots disappear"'
