#!/usr/bin/env bash
# build-disk.sh SYSTEM FOLDER CHECKOUT: builds the disk of an emulated laptop from the root file system SYSTEM.
# The disk has a copy of CHECKOUT, owned by a non-root user. Leaves disk.img, kernel and initrd in FOLDER.
set -euo pipefail
system=$1 folder=$2 checkout=$3
# systemd units to mask, because they would only waste CPU time
idle_units=(apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer e2scrub_all.timer e2scrub_reap.service fstrim.timer
  systemd-tmpfiles-clean.timer getty@tty1.service)

for program in mke2fs node kubectl; do
  command -v "$program" >/dev/null || { echo "not installed: $program" >&2; exit 3; }
done
mkdir -p "$folder"

root=$(mktemp -d "$folder/root.XXXXXX")
trap 'rm -rf "$root"' EXIT
cp -a "$system/." "$root"
cp "$root"/boot/vmlinuz-* "$folder/kernel"
cp "$root"/boot/initrd.img-* "$folder/initrd"
echo laptop >"$root/etc/hostname"
echo '127.0.0.1 localhost laptop' >"$root/etc/hosts"
# the tmpfs imitates a host on which Docker runs a container: such a host has mounts below /var/lib
printf '%s\n' '/dev/vda / ext4 rw 0 1' 'none /var/lib/misc tmpfs defaults 0 0' >"$root/etc/fstab"
for unit in "${idle_units[@]}"; do ln -sf /dev/null "$root/etc/systemd/system/$unit"; done
chroot "$root" useradd --create-home --shell /bin/bash user
chroot "$root" passwd --quiet --delete user
chroot "$root" passwd --quiet --delete root
cp "$(node -p process.execPath)" "$root/usr/local/bin/node"
cp -L "$(command -v kubectl)" "$root/usr/local/bin/kubectl"
# copy node_modules into a fresh clone, because the emulated machine has no network for `npm ci`
git clone --quiet "$checkout" "$root/home/user/kuorum"
cp -a "$checkout/node_modules" "$root/home/user/kuorum/node_modules"
chroot "$root" chown -R user:user /home/user
chroot "$root" su user -c 'cd ~/kuorum && node tools/build.mjs'
rm -f "$folder/disk.img"
mke2fs -q -t ext4 -d "$root" "$folder/disk.img" 8G
