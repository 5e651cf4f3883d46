#!/usr/bin/env bash
# first-minutes.sh CHECKOUT: acts as a new user: starts a cluster in ~/project, runs a six-layer image as uid 1000,
# calls a Service, and mounts the home folder in a pod. The script creates files in the home folder, so run it as a
# throwaway user. Needs node, kubectl and a static busybox.
set -u
checkout=$1 image=localhost/six:1
kuorum() { KUORUM_NO_BUILD=1 node "$checkout/bin/kuorum.cjs" "$@"; }
fail() {
  echo "WRONG: $*"
  kubectl get events --field-selector type=Warning --request-timeout=20s
  exit 1
}
# until_prints TEXT COMMAND…: repeats COMMAND until its output contains TEXT
until_prints() {
  local end=$((SECONDS + ${WAIT_SECONDS:-240}))
  until got=$("${@:2}" 2>&1); [[ $got == *"$1"* ]]; do
    [ $SECONDS -lt $end ] || fail "${*:2} prints \"$got\", and not \"$1\""
    sleep 0.5
  done
}

make_image() (
  umask 022
  mkdir -p image/1/bin && cd image && cp "$(command -v busybox)" 1/bin/
  for name in sh cat find httpd sleep sort touch wget; do ln -s busybox 1/bin/$name; done
  for n in 1 2 3 4 5 6; do
    mkdir -p $n/www && echo "layer $n" >$n/www/$n
    tar -cf $n.tar --owner=0 --group=0 -C $n . -C / dev/null # images such as mysql have device files
    ids+=("\"sha256:$(sha256sum $n.tar | cut -d' ' -f1)\"") files+=("\"$n.tar\"")
  done
  IFS=,
  echo "{\"architecture\":\"$(node -p 'process.arch.replace("x64", "amd64")')\",\"os\":\"linux\",\"config\":{\"Env\":[\"PATH=/bin\"]},
    \"rootfs\":{\"type\":\"layers\",\"diff_ids\":[${ids[*]}]}}" >config.json
  echo "[{\"Config\":\"config.json\",\"RepoTags\":[\"$image\"],\"Layers\":[${files[*]}]}]" >manifest.json
  tar -cf ../six.tar ./*.tar ./*.json && rm -r ../image
)

mkdir -p ~/project/data ~/.ssh ~/.config/{listed,other} && cd ~/project || exit
touch ~/.netrc ~/{.ssh,.config/listed,.config/other,project}/file
echo 'nodes: { writablePaths: [~/project/data], readablePaths: [~/.config/listed] }' >cluster.yaml
export KUBECONFIG=~/project/.kuorum/kubeconfig
trap 'kuorum reset --yes >/dev/null; rm -rf ~/project ~/.later' EXIT
[ -e six.tar ] || make_image
kuorum up --detach --replicas 1 --nodes 1 --runtime oci || fail 'the cluster does not start'
kuorum image load six.tar || fail 'the image is refused'
until_prints default kubectl get serviceaccounts

kubectl create -f - >/dev/null <<END
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: settings }, data: { color: green } }
---
{ apiVersion: v1, kind: Service, metadata: { name: site }, spec: { selector: { app: web }, ports: [{ port: 80, targetPort: 8080 }] } }
---
apiVersion: v1
kind: Pod
metadata: { name: web, labels: { app: web } }
spec:
  terminationGracePeriodSeconds: 0
  securityContext: { seccompProfile: { type: RuntimeDefault } }
  volumes:
    - { name: settings, configMap: { name: settings } }
    - { name: machine, hostPath: { path: / } }
    - { name: project, hostPath: { path: $HOME/project } }
  containers:
    - name: web
      image: $image
      command: [httpd, -f, -p, '8080', -h, /www]
      securityContext: { runAsUser: 1000 }
      resources: { limits: { memory: 100Mi } }
      volumeMounts: [{ name: settings, mountPath: /settings }]
    - name: root
      image: $image
      command: [sleep, '9999']
      volumeMounts: [{ name: machine, mountPath: /machine }, { name: project, mountPath: /project }]
---
apiVersion: v1
kind: Pod
metadata: { name: keys }
spec:
  volumes: [{ name: keys, hostPath: { path: $HOME/.ssh } }]
  containers: [{ name: c, image: $image, command: [sleep, '9999'], volumeMounts: [{ name: keys, mountPath: /keys }] }]
END
until_prints 'layer 6' kubectl exec web -c web -- wget -qO- http://site/6
until_prints green kubectl exec web -c web -- sh -c 'cat /etc/hosts /etc/resolv.conf >/dev/null && cat /settings/color'
until_prints started kubectl exec web -c root -- sh -c 'echo started'

touch ~/.later
seen=$(kubectl exec web -c root -- sh -c "touch /project/written /project/data/written /machine$HOME/project/written 2>/dev/null
  cd /machine$HOME && find . -type f -o -name .later | sort" | grep -v '^./bin/\|^./kuorum/' | xargs)
wanted='./.config/listed/file ./project/cluster.yaml ./project/data/written ./project/file ./project/six.tar'
[ "${seen/ .\/project\/.kuorum\/.gitignore/}" = "$wanted" ] || fail "a pod sees these files in the home: $seen"
until_prints nodes.readablePaths kubectl get events --field-selector involvedObject.name=keys
echo "all checks passed with Node.js $(node --version)"
