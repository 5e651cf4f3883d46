#!/usr/bin/env bash
# arm64.sh NODE [FOLDER]: a smoke test for arm64. Installs the package with NODE, the `node` program of nodejs.org for
# arm64, starts three replicas and kills the leader. qemu emulates only Node.js. Needs root and Linux 6.7 or later,
# where a user namespace can have its own binfmt_misc.
set -euo pipefail
checkout=$(cd "$(dirname "$0")/../.." && pwd)
node=$(realpath "${1:?name the node program for arm64}")
folder=${2:-$HOME/.cache/kuorum/machines}
system=$folder/arm64

if [ -z "${QEMU_LD_PREFIX:-}" ]; then
  for program in mmdebstrap qemu-aarch64-static; do
    command -v $program >/dev/null || { echo "not installed: $program" >&2; exit 3; }
  done
  if [ ! -d "$system" ]; then
    mkdir -p "$folder"
    rm -rf --one-file-system "$system.part"
    mmdebstrap --quiet --variant=extract --architectures=arm64 --include=libstdc++6,libatomic1 trixie "$system.part"
    ln -s usr/lib "$system.part/lib"
    mv "$system.part" "$system"
  fi
  # choose an older CPU, because qemu's default one has pointer authentication, which is very slow to emulate
  QEMU_CPU=cortex-a72 QEMU_LD_PREFIX=$system exec unshare --map-root-user --mount bash "$0" "$node" "$folder"
fi

app=$(mktemp -d)
trap 'rm -rf "$app"' EXIT
(cd "$checkout" && npm pack --silent --pack-destination "$app" >/dev/null)

mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
cat /usr/lib/binfmt.d/qemu-aarch64.conf >/proc/sys/fs/binfmt_misc/register
mkdir "$app/bin"
ln -s "$node" "$app/bin/node"
export PATH=$app/bin:$PATH XDG_STATE_HOME=$app/state
cd "$app"
[ "$(node -p process.arch)" = arm64 ]
npm init --yes >/dev/null
npm install --no-audit --no-fund ./kuorum-*.tgz

unshare --net bash -euxo pipefail <<'SESSION'
ip link set lo up
kuorum() { node_modules/.bin/kuorum "$@" </dev/null; }
kuorum load-components
trap 'kuorum down' EXIT
echo "timeouts: {heartbeat: 1s, election: 6s, lease: 30s}" >cluster.yaml # emulated processes are slow
kuorum up --detach --nodes 0
export KUBECONFIG=$(kuorum kubeconfig --path)
kubectl create configmap before
kuorum kill leader
kubectl create configmap after
kubectl get configmap before after
SESSION
echo 'arm64 works'
