#!/bin/sh
# shellcheck disable=SC2086 # $pipes is several words
supervise=$1 pipes=$2 owner=$3
shift 3
mkfifo -m 600 $pipes || exit
[ -z "$owner" ] || chown "$owner" $pipes
exec setsid sh -c "$supervise" kuorum-container "$@" </dev/null >/dev/null 2>&1 &
echo $!
