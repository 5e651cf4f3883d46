#!/bin/sh
exec 3<>stdout 4<>stderr 5<>seen
if [ -p in ]; then sleep 2147483647 3>&- 4>&- 5<>in & echo $! >holder; exec <in; fi
"$@" >&3 2>&4 3>&- 4>&- 5>&-
code=$?
if [ -s holder ]; then kill "$(cat holder)"; fi
# if the disk is full, give up on saving the exit code. The runtime then reports the container as lost
{ echo $code >exit.new && mv exit.new exit; } || exit
read -r _ <&5
