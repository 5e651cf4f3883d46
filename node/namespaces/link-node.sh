#!/bin/sh
# Runs in the outer namespaces, and creates a node. A bind mount keeps the node's new network namespace alive until a
# process has entered it. We then remove the mount, so that the namespace ends with the node's last process.
name=$1 folder=$2 mtu=$3 prepare=$4 outside=$5 inside=$6
set -e
cd "$folder"
ip link delete "$name" 2>/dev/null || :
umount ./network 2>/dev/null || :
: >network
unshare --net=network sh -ec "$prepare"
ip link add "$name" mtu "$mtu" type veth peer name eth0 mtu "$mtu" netns "$folder/network"
echo "$outside" | ip -batch -
echo "$inside" | nsenter --net=network ip -batch -
exec nsenter --net=network sh -c 'umount ./network && exec unshare --mount --pid --uts --ipc --fork --kill-child sh ./first.sh'
