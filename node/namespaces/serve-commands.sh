#!/bin/sh
trap '' CHLD
trap 'exit 0' TERM
exec 3<>commands
: >ready
while :; do
  IFS= read -r program <&3 || continue
  # Init sends these signals itself, because a second pause could stop a child, which would then undo the next resume.
  case $program in STOP.* | CONT.*) kill "-${program%.*}" -1; echo 0 1<>"$program.pid"; continue ;; esac
  sh "./$program" 3>&- &
  echo $! 1<>"$program.pid" # without truncation, which would free the space reserved for the PID
done
