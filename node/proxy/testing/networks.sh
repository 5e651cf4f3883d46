# Builds a node and its neighbors in network namespaces. Pods a, b and c are on the node, pod r is on another node, and
# x is not a pod.
set -e
PATH=$PATH:/usr/sbin:/sbin
mount -t tmpfs tmpfs /run
mkdir /run/netns
ip link set lo up
echo 1 >/proc/sys/net/ipv4/ip_forward
echo 0 >/proc/sys/net/ipv4/icmp_ratelimit
echo 0 >/proc/sys/net/ipv6/icmp/ratelimit
echo 1 >/proc/sys/net/ipv6/conf/all/forwarding
ip addr add 10.95.0.2/32 dev lo
ip -6 addr add fd00:95::2/128 dev lo
# add a default route, like that of a machine with a network card
ip link add world type veth peer name away
ip link set away up
ip link set world up
ip route add default dev world
ip -6 route add default dev world
# that card has its own addresses, to which the other node has no route
ip addr add 192.0.2.15/32 dev world
ip -6 addr add 2001:db8::15/128 dev world nodad
# as on real nodes, the pod range is unreachable except for the addresses of existing pods
ip route add unreachable 10.244.1.0/24 metric 4294967295
ip -6 route add unreachable fd00:244:1::/64 metric 4294967295
place() {
  ip netns add "$1"
  ip link add "to-$1" type veth peer name eth0 netns "$1"
  ip addr add 169.254.1.1/32 dev "to-$1" scope link
  ip link set "to-$1" up
  ip -6 addr add fe80::1/64 dev "to-$1" nodad
  ip route add "$2/32" dev "to-$1"
  ip -6 route add "$3/128" dev "to-$1"
  ip -n "$1" link set lo up
  ip -n "$1" link set eth0 up
  ip -n "$1" addr add "$2/32" dev eth0
  ip -n "$1" -6 addr add "$3/128" dev eth0 nodad
  ip -n "$1" route add 169.254.1.1 dev eth0
  ip -n "$1" route add default via 169.254.1.1
  ip -n "$1" -6 route add default via fe80::1 dev eth0
}
place a 10.244.1.3 fd00:244:1::3
place b 10.244.1.4 fd00:244:1::4
place c 10.244.1.5 fd00:244:1::5
place r 10.244.2.3 fd00:244:2::3
place x 198.51.100.7 fd00:99::7
ip -n r route add blackhole 192.0.2.15
ip -n r -6 route add blackhole 2001:db8::15
exec $PLAY
