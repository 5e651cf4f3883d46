#!/usr/bin/env bash
# other-system.sh CHECKOUT DIFFERENCE…: runs first-minutes.sh as a new ordinary user, in namespaces that imitate another
# machine. Needs root, and changes nothing outside the namespaces. Node.js and the checkout are in dot folders of the
# user's home, and some files in /etc are bind mounts. Each DIFFERENCE is one of:
#   docker             a file system is mounted below /var/lib, as while a Docker container runs
#   habits             the umask is 027, and TMPDIR is in the home folder
#   nft-1.0.9          nft refuses a socket as its input, as on Ubuntu 24.04
#   new-mount          mount refuses a long option string unless it is told to use mount(2), as in util-linux 2.39+
#   apparmor           only crun and runc may create user namespaces, as on Ubuntu 24.04
#   refusing=PROGRAM   the program fails, as nft does on a kernel without its modules
#   without=PROGRAM    the program is not installed
#   program=NAME:PATH  the command NAME runs the executable at PATH
#   system=FOLDER      programs come from the root file system in FOLDER; this difference must come first
# $FLOW replaces first-minutes.sh.
set -eu
if [ $$ != 1 ]; then
  homes=$(mktemp -d /var/tmp/kuorum-machine.XXXXXX)
  trap 'rm -rf --one-file-system "$homes"' EXIT
  homes=$homes unshare --mount --net --pid --fork --kill-child --mount-proc bash "$0" "$@"
  exit
fi
checkout=$(realpath "$1") node=$(command -v node) root='' habits=:
shift
for each; do case $each in system=*) root=${each#*=} ;; esac; done
node=$(realpath "$node") home=/home/newcomer id=61234
PATH=$PATH:/usr/sbin:/sbin

ip link set lo up
cd "$homes"
chmod 755 .
mkdir -p newcomer/{bin,.nvm,.checkout,.tmp}
cp -L "$(command -v busybox)" "$(command -v kubectl)" newcomer/bin/
cp "${FLOW:-$checkout/e2e/systems/first-minutes.sh}" flow.sh
ln -s "$home/.nvm/bin/node" newcomer/bin/node
chown -hR $id:$id newcomer
mount --bind "$checkout" newcomer/.checkout
mount --bind "${node%/bin/*}" newcomer/.nvm
for line in "passwd newcomer:x:$id:$id::$home:/bin/sh" "group newcomer:x:$id:" {subuid,subgid}' newcomer:3000000:65536'; do
  file=${line%% *}
  { grep -v ^newcomer: "$root/etc/$file" || :; echo "${line#* }"; } >"$file"
done
chmod 644 passwd group subuid subgid flow.sh
[ -z "$root" ] || mount --bind "$root" "$root"
for file in passwd group subuid subgid; do mount --bind $file "$root/etc/$file"; done
mount --rbind . "$root/home"
if [ -n "$root" ]; then
  for folder in /proc /sys /dev; do mount --rbind $folder "$root$folder"; done
  cd "$root" && pivot_root . mnt && hash -r && umount --lazy /mnt
fi
cd $home
# hide cgroup v1: crun refuses the hybrid of v1 and v2, and an ordinary user cannot use v1
[ ! -d /sys/fs/cgroup/unified ] || mount --bind /sys/fs/cgroup/unified /sys/fs/cgroup

# wrap PROGRAM COMMANDS: installs a wrapper script that runs COMMANDS and then PROGRAM
wrap() { printf '#!/bin/sh\n%s\nexec %s "$@"\n' "$2" "$(command -v "$1")" >"bin/$1" && chmod 755 "bin/$1"; }
for each; do
  case $each in
    docker) mount -t tmpfs none "$(find /var/lib -mindepth 1 -maxdepth 1 -type d -print -quit)" ;;
    habits) habits="umask 027; export TMPDIR=$home/.tmp" ;;
    nft-1.0.9) wrap nft '[ ! -S /dev/stdin ] || { echo "Error: Not a regular file: /dev/stdin" >&2; exit 1; }' ;;
    new-mount) wrap mount 'case $* in *lowerdir=*:*:*:*) [ "$LIBMOUNT_FORCE_MOUNT2" = always ] || { echo "mount: bad option" >&2; exit 32; } ;; esac' ;;
    apparmor) wrap unshare 'case $* in *--user*) echo "unshare: unshare failed: Operation not permitted" >&2; exit 1 ;; esac' ;;
    refusing=*) wrap "${each#*=}" 'echo "Error: Could not process rule: No such file or directory" >&2; exit 1' ;;
    without=*) for path in $(type -ap "${each#*=}"); do mount --bind /etc/group "$path"; done ;;
    program=*) each=${each#*=} && ln -s "${each#*:}" "bin/${each%%:*}" ;;
    system=*) ;;
    *) echo "unknown difference: $each" >&2 && exit 2 ;;
  esac
done
# no exec: this shell is init, and must reap the processes that have exited
setpriv --reuid $id --regid $id --clear-groups env -i HOME=$home USER=newcomer PATH=$home/bin:/usr/local/bin:/usr/bin:/bin \
  bash -c "$habits; bash ../flow.sh $home/.checkout" && exit
