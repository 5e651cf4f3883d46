#!/bin/sh
# Gives a node its hostname and its own folders. `folders` lists pairs such as /var/log:log, which mounts $files/log on
# /var/log. The remaining arguments are host paths under these mount points that must stay visible.
name=$1 files=$2 nameserver=$3 folders=$4
shift 4
set -e
unset XTABLES_LOCKFILE
mount -t proc proc /proc
hostname "$name" 2>/dev/null || echo "$name" >/proc/sys/kernel/hostname || : # only root can use the fallback
# the host's resolver may listen only on loopback, so the node uses our nameserver, which gives the same answers
{ echo "nameserver $nameserver"; grep -E '^(search|domain|options)' /etc/resolv.conf || :; } >"$files/resolv.conf"
for pair in $folders; do
  path=${pair%:*} own=$files/${pair#*:}
  mkdir -p "$own"
  [ "$path" != /run ] || mount -t tmpfs -o mode=755 tmpfs "$own"
  for kept; do
    case $kept in "$path"/*) place=$own${kept#"$path"} ;; *) continue ;; esac
    if [ -d "$kept" ]; then mkdir -p "$place"; else install -D /dev/null "$place"; fi
    mount --rbind "$kept" "$place"
  done
  [ ! -d "$path" ] || mount --rbind "$own" "$path" # some machines have no /opt
done
chmod 1777 /tmp
# the host's /etc/resolv.conf may be a symlink into /run, which the node's own /run now hides
cd /etc
file=$(readlink resolv.conf || echo resolv.conf)
mkdir -p "$(dirname "$file")"
[ -e "$file" ] || : >"$file" || :
mount --bind "$files/resolv.conf" "$file" || echo 'the node queries the nameservers of this machine directly'
