# Sets up a network namespace each for a machine, a node and a pod. None of them reaches the real machine's network.
# Runs in new namespaces. $PLACES is the program that acts as the machine, the node or the pod. $RUN is the folder for
# sockets.
set -e
PATH=$PATH:/usr/sbin:/sbin
mount -t tmpfs tmpfs /run
mkdir /run/netns
ip -batch - <<'END'
link set lo up
address add 203.0.113.7/32 dev lo
address add fd77::7/128 dev lo
netns add node
netns add pod
END
ip -n node -batch - <<'END'
link set lo up
address add 10.95.0.1/32 dev lo
address add 10.96.0.1/32 dev lo
address add fd00:10:95::1/128 dev lo
address add fd00:10:96::1/128 dev lo
link add pod type veth peer name eth0 netns pod
address add 169.254.1.1/32 dev pod
address add fe80::1/128 dev pod nodad
link set pod up
route add 10.244.1.5/32 dev pod
route add fd00:10:244:1::5/128 dev pod
END
ip -n pod -batch - <<'END'
link set lo up
address add 10.244.1.5/32 dev eth0
address add fd00:10:244:1::5/128 dev eth0 nodad
link set eth0 up
route add 169.254.1.1 dev eth0
route add default via 169.254.1.1
route add fe80::1 dev eth0
route add default via fe80::1 dev eth0
END
ip netns exec node sh -c 'cd /proc/sys/net && echo 1 >ipv4/ip_forward && echo 0 >ipv4/icmp_ratelimit && echo 1 >ipv6/conf/all/forwarding'
$PLACES machine &
ip netns exec node $PLACES node &
exec ip netns exec pod $PLACES pod
