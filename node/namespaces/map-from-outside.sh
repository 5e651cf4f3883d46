#!/bin/sh
uids=$1 gids=$2; shift 2
exec 3<&0
# shellcheck disable=SC2016 # the inner shell expands it
unshare --user sh -c 'until [ "$(id -u)" = 0 ]; do sleep 0.01; done; exec "$@"' sh "$@" <&3 3<&- &
inside=$!
until [ "$(readlink /proc/$inside/ns/user)" != "$(readlink /proc/self/ns/user)" ]; do sleep 0.01; done
# shellcheck disable=SC2086,SC2015 # the id maps must split into words; kill must run if either program fails
newgidmap $inside $gids && newuidmap $inside $uids || { kill $inside; exit 1; }
wait $inside
