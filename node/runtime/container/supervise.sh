#!/bin/sh
exec 3<>stdout 4<>stderr 5<>seen
if [ -p in ]; then sleep 2147483647 3>&- 4>&- 5<>in & echo $! >holder; exec <in; fi
printf ' ' >exit.new # reserves disk space for the exit code
# cat makes the input an unnamed pipe, because opening /dev/stdin would block on a named one whose writers have left
run() { if [ -p in ]; then { cat <&6 2>/dev/null & } 6<&0 | "$@"; else "$@"; fi; }
run "$@" >&3 2>&4 3>&- 4>&- 5>&-
code=$?
if [ -s holder ]; then kill "$(cat holder)"; fi
# if the exit code cannot be saved, the runtime reports the container as lost
{ echo $code 1<>exit.new && mv exit.new exit; } || exit
read -r _ <&5
