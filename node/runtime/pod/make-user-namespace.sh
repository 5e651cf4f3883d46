#!/bin/sh
set -e
first=$1 count=$2 names=$3 prepare=$4
shift 4
own=$(readlink /proc/self/ns/user)
unshare --user sleep 100 >/dev/null 2>&1 &
holder=$!
while [ "$(readlink /proc/$holder/ns/user)" = "$own" ]; do sleep 0.01; done
echo "0 $first $count" >/proc/$holder/uid_map
echo "0 $first $count" >/proc/$holder/gid_map
mount --bind /proc/$holder/ns/user user
kill $holder
[ -n "$names" ] || exit 0
# shellcheck disable=SC2016 # the inner shell expands $$
nsenter --user=user unshare --net --ipc sh -c "$prepare"'
echo $$
exec sleep 100 >/dev/null 2>&1' sh "$@" >holder 2>problem &
while [ ! -s holder ]; do kill -0 $! 2>/dev/null || { cat problem; exit 1; }; sleep 0.01; done
for name in $names; do
  case $name in network) file=net ;; *) file=$name ;; esac
  mount --bind "/proc/$(cat holder)/ns/$file" "$name"
done
kill "$(cat holder)"
rm holder problem
