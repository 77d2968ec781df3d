# NFSv4.0, as macOS and old clients speak it: files, names, locks and unlinked files through opens that owners count.
# quick: dev
# targets: dev cluster ganesha
# limit: 180
readonly BEFORE=$NFS_OPTIONS
NFS_OPTIONS=${NFS_OPTIONS/vers=4.?/vers=4.0}
remount_export
same "version" "$(sed -n "s|.* $EXPORT nfs4 .*[,]vers=\([0-9.]*\).*|\1|p" /proc/mounts)" 4.0

must dd if=/dev/urandom of=/run/data bs=64k count=100 status=none
must cp /run/data data; must cp data copy
echo line >text; must chmod 640 text; must mv copy sub
must mkdir -p deep/er; must ln data deep/er/link; must ln -s data soft
remount_export
same "data" "$(sha256sum <data)" "$(sha256sum </run/data)"
same "data by its other names" "$(sha256sum <deep/er/link)$(sha256sum <soft)$(sha256sum <sub)" \
  "$(sha256sum </run/data)$(sha256sum </run/data)$(sha256sum </run/data)"
same "mode" "$(stat -c %a text)" 640
same "links" "$(stat -c %h data)" 2
checked "files, directories, links and modes, after a mount anew"

must perl -e 'for (1..300) { open(my $f, ">", "many$_") or die "open $_: $!"; print $f $_; push @f, $f }'
same "300 files open at once" "$(cat many* | wc -c)" 792
must perl -e 'open(my $f, "+>", "gone") or die $!; print $f "still here"; unlink "gone" or die $!;
  seek($f, 0, 0); <$f> eq "still here" or die "the unlinked file lost its data"'
must_fail cat gone
must_fail bash -c 'set -C; echo x >text'
checked "many opens, an unlinked file that is open, exclusive creation"

cat >/run/lock.pl <<'PERL'
use Fcntl qw(:flock SEEK_SET F_SETLK F_WRLCK F_UNLCK);
sub lock_range { my ($f, $type, $from, $length) = @_;
  my $lock = pack("s s x![q] q q l x![q]", $type, SEEK_SET, $from, $length, 0); return fcntl($f, F_SETLK, $lock) }
open(my $f, "+<", "text") or die $!;
lock_range($f, F_WRLCK, 0, 100) or die "lock: $!";
lock_range($f, F_UNLCK, 40, 20) or die "unlock: $!";
if ((my $child = fork()) == 0) {
  open(my $g, "+<", "text") or die $!;
  exit((lock_range($g, F_WRLCK, 10, 1) ? 1 : 0) + (lock_range($g, F_WRLCK, 45, 5) ? 0 : 2));
} else { waitpid($child, 0); exit($? >> 8) }
PERL
must perl /run/lock.pl
must flock -n text true
must bash -c 'exec 9<text; flock -s 9; ! flock -n text true'
checked "byte ranges that are taken, split and refused; whole files"

( for i in {1..40}; do echo "$i" >>log; done ) & ( for i in {1..40}; do mkdir "d$i" && rmdir "d$i" || exit 1; done ) & wait -n || fail "two at once"; wait
same "lines that were appended" "$(wc -l <log)" 40
must tar -cf tree.tar deep data; must mkdir untarred; must tar -xf tree.tar -C untarred
same "a tree through tar" "$(sha256sum <untarred/deep/er/link)" "$(sha256sum </run/data)"
must rm -r untarred tree.tar many*
checked "appending, directories that come and go, a tree through tar"

NFS_OPTIONS=$BEFORE
remount_export
same "data by 4.1" "$(sha256sum <data)" "$(sha256sum </run/data)"
checked "the same files by 4.1"
