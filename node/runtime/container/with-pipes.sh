#!/bin/sh
# Runs a command with pipes for its input and output, and exits with its code.
# Node.js gives a child sockets, and a program cannot open those as /dev/stdin or /dev/stderr.
# BusyBox's cat would keep the pipe locked while it waits for the socket.
relay() { { dd bs=65536 <&3 2>/dev/null 3<&- 4>&- 5>&- 6>&- & } 3<&0; }
run() { if [ -S /proc/self/fd/0 ]; then relay | "$@"; else "$@"; fi; } 4>&- 5>&- 6>&-
# 4 is our stdout, 5 takes the exit code, and 6 is the command's stdout
exec 4>&1
code=$({ { { run "$@"; echo $? >&5; } 2>&1 >&6 | relay >&2; } 6>&1 | relay >&4; } 5>&1)
exit "${code:-137}"
