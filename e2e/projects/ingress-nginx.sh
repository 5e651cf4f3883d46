#!/usr/bin/env bash
# Builds ingress-nginx from source for e2e/projects/projects.peers.test.ts, as root: e2e/projects/ingress-nginx.sh $KUORUM_PROJECTS
#
# Makes FOLDER/ingress-nginx with the published manifest (deploy.yaml) and the files of its two images (controller/, certgen/).
# Takes the versions of the original images, but Debian's LuaJIT, and leaves out modules that are off by default.
# Needs git, cc, go, and: apt-get install libpcre2-dev libssl-dev zlib1g-dev libluajit2-5.1-dev lua-cjson libmimalloc2.0 dumb-init libcap2-bin
set -euo pipefail

made=$(realpath "$1")/ingress-nginx
root=$made/controller
jobs=${KUORUM_PEERS_JOBS:-$(nproc)}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# fetch OWNER/NAME[=TAG]...: into $work/NAME
fetch() {
  local each source tag
  for each in "$@"; do
    source=${each%=*}
    tag=${each#"$source"}
    echo "fetching $source"
    git -c advice.detachedHead=false clone -q --depth 1 ${tag:+--branch "${tag#=}"} "https://github.com/$source" "$work/${source#*/}"
  done
}

build_programs() {
  local programs=$work/programs
  mkdir "$programs"
  echo "building the controller"
  (
    cd "$work/ingress-nginx"
    go build -p "$jobs" -trimpath -ldflags '-s -w' -o "$programs" ./cmd/nginx ./cmd/dbg ./cmd/waitshutdown
    go build -C images/kube-webhook-certgen/rootfs -p "$jobs" -trimpath -ldflags '-s -w' -o "$made/certgen/kube-webhook-certgen" .
  )
  mv "$programs/nginx" "$root/nginx-ingress-controller"
  mv "$programs/dbg" "$root/dbg"
  mv "$programs/waitshutdown" "$root/wait-shutdown"
}

build_nginx() {
  local patch module modules=()
  fetch nginx/nginx=release-1.27.1 vision5/ngx_devel_kit=v0.3.3 openresty/set-misc-nginx-module=v0.33 \
    openresty/headers-more-nginx-module=v0.37 openresty/lua-nginx-module=v0.10.28 openresty/stream-lua-nginx-module=v0.0.16
  for module in "$work/ngx_devel_kit" "$work"/*-nginx-module; do modules+=("--add-module=$module"); done
  echo "building nginx"
  (
    cd "$work/nginx"
    for patch in "$work"/ingress-nginx/images/nginx/rootfs/patches/*; do patch -sp1 <"$patch"; done
    export LUAJIT_LIB=/usr/lib LUAJIT_INC=/usr/include/luajit-2.1
    auto/configure --prefix=/usr/local/nginx --sbin-path=/usr/bin/nginx --conf-path=/etc/nginx/nginx.conf --pid-path=/run/nginx.pid \
      --http-log-path=/var/log/nginx/access.log --error-log-path=/var/log/nginx/error.log --lock-path=/run/nginx.lock \
      --http-client-body-temp-path=/var/lib/nginx/body --http-proxy-temp-path=/var/lib/nginx/proxy \
      --http-fastcgi-temp-path=/var/lib/nginx/fastcgi --without-http_uwsgi_module --without-http_scgi_module \
      --with-pcre-jit --with-threads --with-file-aio --with-http_ssl_module --with-http_stub_status_module --with-http_realip_module \
      --with-http_auth_request_module --with-http_addition_module --with-http_gzip_static_module --with-http_gunzip_module \
      --with-http_sub_module --with-http_v2_module --with-http_secure_link_module --with-stream --with-stream_ssl_module \
      --with-stream_realip_module --with-stream_ssl_preread_module --with-cc-opt='-O2 -Wno-deprecated-declarations' "${modules[@]}" >/dev/null
    make -sj "$jobs" >/dev/null
    make -s install DESTDIR="$root" >/dev/null
  )
}

# The controller's own files, and libraries where LuaJIT looks for them.
add_lua() {
  local programs=$root/usr/local/lib/lua/5.1 texts=$root/usr/local/share/lua/5.1
  mkdir -p "$programs" "$texts"
  cp -r "$work/ingress-nginx/rootfs/etc" "$root"
  fetch openresty/lua-resty-core=v0.1.31 openresty/lua-resty-string=v0.16 openresty/lua-resty-lrucache=v0.15 \
    openresty/lua-resty-lock=v0.09 openresty/lua-resty-dns=v0.23 openresty/lua-resty-balancer=v0.05 \
    ledgetech/lua-resty-http=v0.17.2 cloudflare/lua-resty-cookie
  cp -r "$work"/lua-resty-*/lib/. "$texts"
  make -sC "$work/lua-resty-balancer"
  cp "$work/lua-resty-balancer/librestychash.so" /usr/lib/*/lua/5.1/cjson.so "$programs"
}

add_system() {
  local program
  mkdir -p -m 1777 "$root/tmp"
  mkdir -p "$root"/tmp/nginx "$root"/var/{log/nginx,lib/nginx} "$root"/etc/ingress-controller/{ssl,auth,geoip,telemetry}
  ln -sf /dev/stdout "$root/var/log/nginx/access.log"
  ln -sf /dev/stderr "$root/var/log/nginx/error.log"
  install /usr/bin/dumb-init -t "$root/usr/bin"
  install -D "$(ls /usr/lib/*/libmimalloc.so.2.0)" "$root/usr/local/lib/libmimalloc.so"
  ldd "$root/usr/bin/nginx" "$root/usr/bin/dumb-init" | sed -n 's/.*\(\s\|> \)\(\/.*\) (0x.*/\2/p' | sort -u |
    while read -r library; do install -D "$library" "$root$library"; done
  # the image's user, which may open the ports 80 and 443
  chown -R 101:82 "$root"/etc/{nginx,ingress-controller} "$root"/tmp/nginx "$root"/var
  for program in nginx-ingress-controller usr/bin/nginx usr/bin/dumb-init; do setcap cap_net_bind_service=+ep "$root/$program"; done
}

rm -rf "$made"
mkdir -p "$root" "$made/certgen"
export CGO_ENABLED=0 GOFLAGS=-buildvcs=false
fetch kubernetes/ingress-nginx=controller-v1.15.1
cp "$work/ingress-nginx/deploy/static/provider/cloud/deploy.yaml" "$made"
build_programs
build_nginx
add_lua
add_system
echo "made $made"
