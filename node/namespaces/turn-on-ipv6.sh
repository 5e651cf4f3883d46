#!/bin/sh
[ -d /proc/sys/net/ipv6 ] || {
  echo "the kernel of this machine has no IPv6 (ipv6.disable=1 on its command line)" >&2
  exit 1
}
for name in all/disable_ipv6 default/disable_ipv6 default/accept_dad default/accept_ra; do
  echo 0 >/proc/sys/net/ipv6/conf/$name
done
echo 1 >/proc/sys/net/ipv6/conf/all/forwarding
echo 0 >/proc/sys/net/ipv6/icmp/ratelimit
