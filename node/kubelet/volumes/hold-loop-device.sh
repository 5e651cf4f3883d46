#!/bin/sh
device=$(losetup --find --show --nooverlap "$1") || exit
exec 3<>"$device"
losetup --set-capacity "$device" && losetup --detach "$device" || exit
# shellcheck disable=SC2046 # losetup pads the number with spaces
if [ $(losetup --noheadings --output BACK-INO "$device") != $(stat -c %i "$1") ]; then
  echo "$device was detached by another process during setup" >&2
  exit 1
fi
echo "$device"
exec sleep infinity >/dev/null 2>&1
