#!/usr/bin/env bash
# test-machine.sh FOLDER NAME ID CHECKOUT: the init process of a machine with one ordinary user, whose home is
# FOLDER/NAME. It runs as root in new namespaces, and exits when its standard input closes.
set -eu
folder=$1 name=$2 id=$3 checkout=$4 node=$(realpath "$(command -v node)")
hostname "$name"
ip link set lo up
cd "$folder"
mkdir -p "$name"/{bin,.node,.checkout}
for program in kubectl busybox; do [ -e "$name/bin/$program" ] || cp -L "$(command -v $program)" "$name/bin/"; done
ln -sfn "/home/$name/.node/bin/${node##*/}" "$name/bin/node"
printf '#!/bin/sh\nexec node ~/.checkout/bin/run-bundle.cjs "$@"\n' >"$name/bin/kuorum"
printf '#!/bin/sh\nexec "$@"\n' >"$name/bin/npx"
chmod 755 . "$name"/bin/{kuorum,npx}
chown "$id:$id" "$name"
mount --bind "$checkout" "$name/.checkout"
mount --bind "${node%/bin/*}" "$name/.node"
for line in "passwd $name:x:$id:$id::/home/$name:/bin/sh" "group $name:x:$id:" {subuid,subgid}" $name:$((3000000 + id % 100 * 65536)):65536"; do
  file=${line%% *}
  { grep -v "^$name:" "/etc/$file" || :; echo "${line#* }"; } >"$file"
  chmod 644 "$file"
  mount --bind "$file" "/etc/$file"
done
mount --rbind . /home
# hide cgroup v1: crun refuses a hybrid of v1 and v2, and an ordinary user cannot use v1 anyway
[ ! -d /sys/fs/cgroup/unified ] || mount --bind /sys/fs/cgroup/unified /sys/fs/cgroup
echo ready
# do not `exec` cat: this shell is init, and must reap the processes that have exited
cat >/dev/null && exit
