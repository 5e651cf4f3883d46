#!/bin/sh
trap '' CHLD
trap 'exit 0' TERM
exec 3<>commands
: >ready
while :; do
  IFS= read -r program <&3 || continue
  sh "./$program" 3>&- &
  echo $! 1<>"$program.pid" # without truncation, which would free the space reserved for the PID
done
