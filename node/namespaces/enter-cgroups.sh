#!/bin/sh
cluster=$1 node=$2 agents=$3 container=$4
# removes the cgroups that a killed node has left behind
remove_old() { find "$1" -depth -type d -exec rmdir {} ';'; } 2>/dev/null
enter_unified() {
  own=$(sed -n 's/^0:://p' /proc/self/cgroup)
  # systemd runs the processes of `systemctl reload` in a child cgroup named .control
  case $own in */"$agents" | */.control | */"$container"-*) base=/sys/fs/cgroup${own%/*} ;; *) base=/sys/fs/cgroup ;; esac
  # In a container, the base cgroup may have processes, and enabling controllers in it would make it a threaded cgroup.
  # If it has processes, enable none, and mount the cgroups read-only, so that runc cannot enable any either.
  if [ -f "$base/cgroup.type" ] && read -r _ <"$base/cgroup.procs"; then mount -o remount,bind,ro /sys/fs/cgroup; return; fi
  remove_old "$base/$cluster/$node"
  mkdir -p "$base/$cluster/$node/$agents" || return
  for each in "$base" "$base/$cluster" "$base/$cluster/$node"; do
    # shellcheck disable=SC2013 # the file has one line of space-separated names
    for name in $(cat "$each/cgroup.controllers"); do echo "+$name" >"$each/cgroup.subtree_control"; done
  done
  echo 0 >"$base/$cluster/$node/$agents/cgroup.procs"
}
see_own() {
  mkdir -p /run/cgroup && mount -t tmpfs -o mode=755 cgroup /run/cgroup || return
  for each in /sys/fs/cgroup/*; do
    name=${each##*/}
    if [ -L "$each" ]; then cp -P "$each" /run/cgroup/; continue; fi
    [ -f "$each/cgroup.procs" ] || continue
    remove_old "$each/$cluster/$node"
    mkdir -p "$each/$cluster/$node" "/run/cgroup/$name" || return
    for own in "$each/$cluster" "$each/$cluster/$node"; do
      for file in cpuset.cpus cpuset.mems; do [ ! -f "$own/$file" ] || cat "$own/../$file" >"$own/$file"; done
    done
    mount --bind "$each/$cluster/$node" "/run/cgroup/$name" || return
  done
  umount --lazy /sys/fs/cgroup && mount --move /run/cgroup /sys/fs/cgroup
}
if [ -f /sys/fs/cgroup/cgroup.controllers ]; then enter_unified 2>/dev/null
elif [ -w /sys/fs/cgroup/memory ]; then see_own
fi
