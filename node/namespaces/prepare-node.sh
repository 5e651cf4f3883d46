#!/bin/sh
# Gives a node its hostname and its own folders. `folders` is a list of pairs such as /var/log:log. The remaining
# arguments are paths of the machine that stay visible inside these folders.
name=$1 files=$2 nameserver=$3 folders=$4
shift 4
set -e
unset XTABLES_LOCKFILE
mount -t proc proc /proc
hostname "$name" 2>/dev/null || echo "$name" >/proc/sys/kernel/hostname || : # only root can use the fallback
# our nameserver answers like this machine's resolver, which may listen only on loopback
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
# the machine's file may be a link into /run, which the node has replaced
cd /etc
file=$(readlink resolv.conf || echo resolv.conf)
mkdir -p "$(dirname "$file")"
[ -e "$file" ] || : >"$file" || :
mount --bind "$files/resolv.conf" "$file" || echo 'the node queries the nameservers of this machine directly'
