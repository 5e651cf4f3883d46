#!/bin/sh
while [ $# -gt 0 ]; do
  { printf %s "$2" >"/proc/sys/${1#[?]}"; } 2>/dev/null || [ "$1" != "${1#[?]}" ] ||
    { echo "the kernel refuses to set the sysctl $1 to $2 for a pod of this node" >&2; exit 1; }
  shift 2
done
