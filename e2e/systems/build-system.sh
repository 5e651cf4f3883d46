#!/usr/bin/env bash
# build-system.sh RELEASE FOLDER: installs Debian with systemd, a kernel, crun and runc in FOLDER, unless FOLDER exists.
set -euo pipefail
release=$1 system=$2
packages=systemd-sysv,dbus-user-session,libpam-systemd,login,linux-image-cloud-amd64,iproute2,uidmap,nftables,crun,runc,busybox-static
packages+=,procps,libstdc++6,libatomic1

[ ! -d "$system" ] || exit 0
command -v mmdebstrap >/dev/null || { echo 'not installed: mmdebstrap' >&2; exit 3; }
mkdir -p "$(dirname "$system")"
rm -rf --one-file-system "$system.part"
mmdebstrap --quiet --variant=minbase --include="$packages" "$release" "$system.part"
mv "$system.part" "$system"
