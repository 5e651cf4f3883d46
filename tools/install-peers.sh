#!/usr/bin/env bash
# Installs the real programs that tests and benchmarks compare Kuorum with: `npm run peers [-- etcd helm ...]`.
# `all` installs every program that a test or benchmark uses. That takes more than half an hour, so the default leaves
# out the conformance suite and programs that only a few tests need.
#
# Debian packages need apt-get. Go programs need Go, and are put into $KUORUM_PEERS (default /opt/kuorum-peers/bin).
# Existing programs are not reinstalled. Kuorum itself needs none: a test is skipped if its program is missing.
set -euo pipefail

bin=${KUORUM_PEERS:-/opt/kuorum-peers/bin}
etcd_releases=(3.7.3 3.6.16)
benchmark_release=3.6.8
kubernetes_release=${KUBERNETES_RELEASE:-1.37.2}
# must match the Ginkgo version in Kubernetes' go.mod
ginkgo_release=2.32.0
coredns_release=1.15.0
cri_tools_release=1.37.0
helm_releases=(3.22.2 4.3.2)
runc_release=1.4.1
collector_release=0.165.0
debian_packages=(etcd-server etcd-client nghttp2-client containerd runc crun umoci docker-registry busybox-static containernetworking-plugins
  iptables nftables iproute2 curl bind9-dnsutils netcat-openbsd dnsperf libcap2-bin redis-server uidmap zstd e2fsprogs wget socat iperf stress)
# the packages that CI needs; it runs every test suite except `test:peers`
ci_packages=(etcd-server etcd-client runc uidmap nftables iptables iproute2 busybox-static chromium curl e2fsprogs zstd)

say() { echo "peers: $*"; }
have() { command -v "$1" >/dev/null; }

install_debian() {
  have apt-get || { say "apt-get is not installed; skipping $*"; return; }
  local missing=() package
  for package in "$@"; do
    dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q '^install ok' || missing+=("$package")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  say "apt-get install ${missing[*]}"
  # RUNLEVEL=1 asks packages not to start their services, because tests start their own
  apt-get update -q
  RUNLEVEL=1 DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends "${missing[@]}"
}

# `go install` refuses modules with `replace` directives, so we build such a program inside a small module that depends
# on it. Usage: go_build MODULE-FOLDER NAME PACKAGE [LDFLAGS]
go_build() {
  local folder=$1 name=$2 package=$3 ldflags=${4:-}
  say "building $name ($package)"
  (cd "$folder" && CGO_ENABLED=0 nice -n 19 go build -p "${KUORUM_PEERS_JOBS:-1}" -trimpath -ldflags "-s -w $ldflags" -o "$bin/.$name" "$package")
  mv "$bin/.$name" "$bin/$name"
}

module_folder() { go mod download -json "$1" | sed -n 's/^\t"Dir": "\(.*\)",\?$/\1/p'; }

module_in() {
  mkdir -p "$1"
  [ -f "$1/go.mod" ] || (cd "$1" && go mod init peers >/dev/null 2>&1)
}

install_etcd() {
  local release line folder program
  for release in "${etcd_releases[@]}"; do
    line=${release%.*}
    folder=$work/etcd-$line
    for program in etcdutl etcdctl etcd; do
      [ -x "$bin/$program-$line" ] && continue
      local module=go.etcd.io/etcd/$program/v3
      [ "$program" = etcd ] && module=go.etcd.io/etcd/server/v3
      module_in "$folder"
      (cd "$folder" && go get "$module@v$release")
      go_build "$folder" "$program-$line" "$module"
    done
  done
  # link plain `etcdutl` to the newest release; plain `etcd` and `etcdctl` come from the system's packages
  [ -e "$bin/etcdutl" ] || ln -s "etcdutl-${etcd_releases[0]%.*}" "$bin/etcdutl"
}

# Copies a module to $bin/../FOLDER, because its tests read files in its source tree. Removes `replace` directives
# and the unpublished module etcd/cache from its go.mod. Usage: copy_module MODULE FOLDER
copy_module() {
  local folder=$bin/../$2
  [ -d "$folder" ] && return
  rm -rf "$folder.new"
  cp -r --no-preserve=mode "$(module_folder "$1")" "$folder.new"
  sed -i '/^replace (/,/^)/d; /^toolchain /d; \|etcd/cache/v3|d' "$folder.new/go.mod"
  mv "$folder.new" "$folder"
}

# go_build_test FOLDER NAME PACKAGE [FLAG]...
go_build_test() {
  [ -x "$bin/$2" ] && return
  say "building $2"
  (cd "$bin/../$1" && CGO_ENABLED=0 nice -n 19 go test -c -mod=mod "${@:4}" -vet=off -p "${KUORUM_PEERS_JOBS:-1}" -trimpath -ldflags '-s -w' -o "$bin/.$2" "$3")
  mv "$bin/.$2" "$bin/$2"
}

# etcd's own test suites, with their sources unchanged.
install_etcd_suites() {
  local suite
  copy_module "go.etcd.io/etcd/tests/v3@v${etcd_releases[0]}" etcd-tests
  for suite in common e2e robustness; do go_build_test etcd-tests "etcd-$suite.test" "./$suite" -tags e2e; done
}

# Kubernetes' etcd storage tests start an embedded etcd. We patch them to start an external program instead.
install_storage_suite() {
  local server=$bin/../apiserver-tests/pkg/storage/etcd3/testserver
  copy_module "k8s.io/apiserver@v0.${kubernetes_release#*.}" apiserver-tests
  cp "$(dirname "$0")/outside-etcd.go.txt" "$server/outside.go"
  sed -i -e '/embed.StartEtcd(cfg)/,/^\t}()$/c\\tstartOutside(t, cfg)' \
    -e 's/e.Server.Cluster().ClientURLs()/[]string{cfg.AdvertiseClientUrls[0].String()}/' "$server/test_server.go"
  go_build_test apiserver-tests kubernetes-storage.test ./pkg/storage/etcd3
}

# The envtest suites of public operators, for e2e/envtest/operators.peers.test.ts.
install_operators() {
  copy_module github.com/fluxcd/pkg/ssa@v0.76.2 flux-tests
  go_build_test flux-tests flux.test .
  copy_module github.com/cloudnative-pg/cloudnative-pg@v1.30.2 cloudnative-pg-tests
  go_build_test cloudnative-pg-tests cloudnative-pg.test ./internal/cmd/plugin
  copy_module sigs.k8s.io/cluster-api@v1.14.2 cluster-api-tests
  go -C "$bin/../cluster-api-tests" mod edit -replace=sigs.k8s.io/cluster-api/api=sigs.k8s.io/cluster-api/api@v1.14.2
  go_build_test cluster-api-tests cluster-api.test ./core/reconcilers/machineset
  # the suite finds its data via its source paths. -trimpath makes those relative, so add a symlink that resolves them
  mkdir -p "$bin/../cluster-api-tests/core/reconcilers/machineset/sigs.k8s.io"
  ln -sfn ../../../.. "$bin/../cluster-api-tests/core/reconcilers/machineset/sigs.k8s.io/cluster-api"
  copy_module github.com/external-secrets/external-secrets@v0.16.2 external-secrets-tests
  go_build_test external-secrets-tests external-secrets.test ./pkg/controllers/externalsecret
}

install_benchmark() {
  [ -x "$bin/benchmark" ] && return
  module_in "$work/benchmark"
  (cd "$work/benchmark" && go get "go.etcd.io/etcd/v3/tools/benchmark@v$benchmark_release")
  go_build "$work/benchmark" benchmark go.etcd.io/etcd/v3/tools/benchmark
}

install_h2spec() {
  [ -x "$bin/h2spec" ] && return
  say "building h2spec"
  GOBIN=$bin nice -n 19 go install github.com/summerwind/h2spec/cmd/h2spec@v2.2.1+incompatible
}

# critest is a Go test binary. One of its images needs effective-uid, a program that prints its effective user id.
install_critest() {
  local module=sigs.k8s.io/cri-tools folder
  if [ ! -x "$bin/crictl" ] || [ ! -x "$bin/critest" ]; then
    say "building crictl and critest"
    folder=$(module_folder "$module@v$cri_tools_release")
    go_build "$folder" crictl "$module/cmd/crictl" "-X $module/pkg/version.Version=v$cri_tools_release"
    (cd "$folder" && CGO_ENABLED=0 nice -n 19 go test -c -vet=off -p "${KUORUM_PEERS_JOBS:-1}" -trimpath -ldflags '-s -w' -o "$bin/.critest" ./cmd/critest)
    mv "$bin/.critest" "$bin/critest"
  fi
  [ -x "$bin/effective-uid" ] && return
  module_in "$work/effective-uid"
  cat >"$work/effective-uid/main.go" <<'GO'
package main

import (
	"fmt"
	"os"
)

func main() { fmt.Printf("Effective uid: %d\n", os.Geteuid()) }
GO
  go_build "$work/effective-uid" effective-uid .
}

# Builds a newer runc, because Debian 12's runc does not support ID-mapped mounts.
install_runc() {
  local name=runc-${runc_release%.*}
  [ -x "$bin/$name" ] && return
  have cc || { say "no C compiler is installed; skipping $name"; return; }
  install_debian libseccomp-dev pkg-config
  say "building $name"
  GOBIN=$work/$name nice -n 19 go install -tags seccomp -p "${KUORUM_PEERS_JOBS:-1}" -trimpath -ldflags '-s -w' "github.com/opencontainers/runc@v$runc_release"
  mv "$work/$name/runc" "$bin/$name"
}

install_metrics_server() {
  [ -x "$bin/metrics-server" ] && return
  say "building metrics-server"
  GOBIN=$bin CGO_ENABLED=0 nice -n 19 go install -p "${KUORUM_PEERS_JOBS:-1}" -trimpath -ldflags '-s -w' sigs.k8s.io/metrics-server/cmd/metrics-server@v0.8.0
}

# Traefik comes from conda-forge, because Go can build it only from a clone of its repository.
install_traefik() {
  [ -x "$bin/traefik" ] && return
  have micromamba || { say "micromamba is not installed; skipping traefik"; return; }
  micromamba create -qy -p "$work/traefik" -c conda-forge traefik=3.6
  cp "$work/traefik/bin/traefik" "$bin/traefik"
}

# Debian's kubectl is too old for the tests.
install_any_kubectl() {
  have kubectl || [ -x "$bin/kubectl" ] && return
  have micromamba || { install_kubernetes kubectl; return; }
  micromamba create -qy -p "$work/kubectl" -c conda-forge kubernetes-client
  cp "$work/kubectl/bin/kubectl" "$bin/kubectl"
}

install_prometheus() {
  [ -x "$bin/prometheus" ] && return
  have micromamba || { say "micromamba is not installed; skipping prometheus"; return; }
  micromamba create -qy -p "$work/prometheus" -c conda-forge prometheus=2.34
  cp "$work/prometheus/bin/prometheus" "$bin/prometheus"
}

# A minimal OpenTelemetry collector that writes OTLP into a file. The usual builds have hundreds of components.
install_otelcol() {
  [ -x "$bin/otelcol" ] && return
  local folder=$work/otelcol collector=go.opentelemetry.io/collector
  module_in "$folder"
  cp "$(dirname "$0")/otelcol.go.txt" "$folder/main.go"
  (
    cd "$folder"
    go get "$collector/otelcol@v$collector_release" "$collector/receiver/otlpreceiver@v$collector_release" \
      "github.com/open-telemetry/opentelemetry-collector-contrib/exporter/fileexporter@v$collector_release"
    go mod tidy
  )
  go_build "$folder" otelcol .
}

install_helm() {
  local release major
  for release in "${helm_releases[@]}"; do
    major=${release%%.*}
    [ -x "$bin/helm-$major" ] && continue
    say "building helm-$major"
    GOBIN=$work/helm-$major CGO_ENABLED=0 nice -n 19 go install -p "${KUORUM_PEERS_JOBS:-1}" -trimpath -ldflags '-s -w' "helm.sh/helm/v$major/cmd/helm@v$release"
    mv "$work/helm-$major/helm" "$bin/helm-$major"
  done
}

# Kubernetes' go.mod points its staging modules at local folders. Our go.mod uses their published v0.x versions.
kubernetes_module() {
  local release=$1 folder=$2 theirs
  [ -f "$folder/.ready" ] && return
  module_in "$folder"
  (
    cd "$folder"
    theirs=$(go mod download -json "k8s.io/kubernetes@v$release" | sed -n 's/^\t"GoMod": "\(.*\)",\?$/\1/p')
    sed -n 's|^\s*\(k8s.io/[a-z0-9-]*\) => ./staging/.*|\1|p' "$theirs" | while read -r module; do
      go mod edit "-replace=$module=$module@v0.${release#*.}"
    done
    # get each program's package, not just the module, so that go.sum also covers its imports
    for theirs in kube-apiserver kube-controller-manager kube-scheduler; do go get "k8s.io/kubernetes/cmd/$theirs@v$release"; done
    touch .ready
  )
}

# The linker flags that set a program's version.
kubernetes_stamp() {
  local minor=${kubernetes_release#*.} version=k8s.io/component-base/version
  echo "-X $version.gitVersion=v$kubernetes_release -X $version.gitMajor=1 -X $version.gitMinor=${minor%.*}"
}

install_kubernetes() {
  local folder=$work/kubernetes-$kubernetes_release program
  for program in "$@"; do
    [ -x "$bin/$program" ] && continue
    kubernetes_module "$kubernetes_release" "$folder"
    (cd "$folder" && go get "k8s.io/kubernetes/cmd/$program@v$kubernetes_release") # adds the program's imports to go.sum
    go_build "$folder" "$program" "k8s.io/kubernetes/cmd/$program" "$(kubernetes_stamp)"
  done
}

# The conformance suite is a Go test binary, so it needs test dependencies too (`go get -t`). For tests with real
# containers, this also builds kube-proxy, CoreDNS, and the programs for the images of e2e/conformance/images.ts.
install_conformance() {
  local folder=$work/kubernetes-$kubernetes_release package=k8s.io/kubernetes/test/e2e program images=k8s.io/kubernetes/test/images
  if [ ! -x "$bin/e2e.test" ]; then
    kubernetes_module "$kubernetes_release" "$folder"
    say "building e2e.test ($package)"
    (
      cd "$folder"
      go get -t "$package@v$kubernetes_release"
      CGO_ENABLED=0 nice -n 19 go test -c -vet=off -p "${KUORUM_PEERS_JOBS:-1}" -trimpath -ldflags "-s -w $(kubernetes_stamp)" -o "$bin/.e2e.test" "$package"
    )
    mv "$bin/.e2e.test" "$bin/e2e.test"
  fi
  for program in "agnhost $images/agnhost@v$kubernetes_release" "nonewprivs $images/nonewprivs@v$kubernetes_release" \
    "resource-consumer $images/resource-consumer@v$kubernetes_release" "consume-cpu $images/resource-consumer/consume-cpu@v$kubernetes_release" \
    "sample-apiserver k8s.io/sample-apiserver@v0.${kubernetes_release#*.}" "kube-proxy k8s.io/kubernetes/cmd/kube-proxy@v$kubernetes_release"; do
    package=${program#* }
    program=${program% *}
    [ -x "$bin/$program" ] && continue
    kubernetes_module "$kubernetes_release" "$folder"
    (cd "$folder" && go get "$package")
    go_build "$folder" "$program" "${package%@*}"
  done
  [ -x "$bin/coredns" ] && return
  module_in "$work/coredns"
  (cd "$work/coredns" && go get "github.com/coredns/coredns@v$coredns_release")
  go_build "$work/coredns" coredns github.com/coredns/coredns
}

# Hydrophone runs the conformance suite to certify Kubernetes distributions. It needs ginkgo and conformance-runner.
install_hydrophone() {
  local folder=$work/kubernetes-$kubernetes_release runner=k8s.io/kubernetes/test/conformance/image/go-runner
  [ -x "$bin/hydrophone" ] || GOBIN=$bin CGO_ENABLED=0 nice -n 19 go install -p "${KUORUM_PEERS_JOBS:-1}" -trimpath -ldflags '-s -w' sigs.k8s.io/hydrophone@v0.8.0
  # ginkgo must have the same version as the Ginkgo library in e2e.test, or parallel runs hang
  "$bin/ginkgo" version 2>/dev/null | grep -q " $ginkgo_release$" ||
    GOBIN=$bin CGO_ENABLED=0 nice -n 19 go install -p "${KUORUM_PEERS_JOBS:-1}" -trimpath -ldflags '-s -w' "github.com/onsi/ginkgo/v2/ginkgo@v$ginkgo_release"
  [ -x "$bin/conformance-runner" ] && return
  kubernetes_module "$kubernetes_release" "$folder"
  (cd "$folder" && go get "$runner@v$kubernetes_release")
  go_build "$folder" conformance-runner "$runner"
}

all=(debian systems etcd etcd-suites storage-suite h2spec benchmark kubernetes helm critest runc metrics-server kubelet kubectl traefik prometheus otelcol conformance hydrophone operators)
wanted=("$@")
[ "${wanted[*]}" != all ] || wanted=("${all[@]}")
[ ${#wanted[@]} -gt 0 ] || wanted=(debian etcd etcd-suites storage-suite h2spec benchmark kubernetes helm critest runc)
work=${KUORUM_PEERS_WORK:-$bin/../build}
mkdir -p "$bin" "$work"
for group in "${wanted[@]}"; do
  case $group in
    debian) install_debian "${debian_packages[@]}" ;;
    ci) install_debian "${ci_packages[@]}"; install_any_kubectl ;;
    systems) install_debian mmdebstrap qemu-system-x86 qemu-user-static ;;
    traefik) install_traefik ;;
    prometheus) install_prometheus ;;
    *) have go || { say "go is not installed; skipping $group"; continue; } ;;&
    etcd) install_etcd ;;
    etcd-suites) install_etcd; install_etcd_suites ;;
    storage-suite) install_storage_suite ;;
    operators) install_operators ;;
    benchmark) install_benchmark ;;
    h2spec) install_h2spec ;;
    helm) install_helm ;;
    otelcol) install_otelcol ;;
    runc) install_runc ;;
    metrics-server) install_metrics_server ;;
    critest) install_critest ;;
    kubernetes) install_kubernetes kube-apiserver kube-controller-manager kube-scheduler ;;
    conformance) install_conformance; install_kubernetes kubeadm kubectl; install_etcd ;;
    hydrophone) install_hydrophone ;;
    kube-* | kubectl | kubelet | kubeadm) install_kubernetes "$group" ;;
    *) say "unknown group $group; use all, ci, ${all[*]}, or a program of Kubernetes such as kube-proxy"; exit 2 ;;
  esac
done
say "in $bin: $(ls "$bin" | tr '\n' ' ')"
