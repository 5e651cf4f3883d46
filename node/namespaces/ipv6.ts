/** Returns the prefix for a single address. `nodad` skips IPv6's search for another owner, which our own network does not need. */
export const single = (address: string): string => (address.includes(':') ? `${address}/128 nodad` : `${address}/32`);

const settings = ['all/disable_ipv6', 'default/disable_ipv6', 'default/accept_dad', 'default/accept_ra'];

/**
 * Shell commands that turn IPv6 on in a network namespace, regardless of the machine's setting. Addresses of links work at once, and
 * router advertisements do not change the routes.
 */
export const turnOnIpv6 = `
[ -d /proc/sys/net/ipv6 ] || {
  echo "the kernel of this machine has no IPv6 (ipv6.disable=1 on its command line)" >&2
  exit 1
}
for name in ${settings.join(' ')}; do
  echo 0 >/proc/sys/net/ipv6/conf/$name
done
echo 1 >/proc/sys/net/ipv6/conf/all/forwarding
echo 0 >/proc/sys/net/ipv6/icmp/ratelimit`;
