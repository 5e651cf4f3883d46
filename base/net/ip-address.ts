/** IP addresses and CIDR blocks, as Kubernetes reads them. */

/** 4 or 16 bytes */
export type IpAddress = readonly number[];

function parseV4(text: string): number[] | undefined {
  const parts = text.split('.');
  if (parts.length !== 4 || !parts.every((p) => /^[0-9]{1,3}$/.test(p) && Number(p) <= 255)) return undefined;
  return parts.map(Number);
}

function parseV6(text: string): number[] | undefined {
  const halves = text.split('::');
  // an IPv4 address is allowed only at the end
  if (halves.length > 2 || text.slice(0, text.lastIndexOf(':')).includes('.')) return undefined;
  const groups = (half: string | undefined): number[] | undefined => {
    if (half === undefined || half === '') return [];
    const bytes: number[] = [];
    for (const part of half.split(':')) {
      const v4 = parseV4(part);
      if (v4 !== undefined) bytes.push(...v4);
      else if (/^[0-9a-fA-F]{1,4}$/.test(part)) {
        const group = parseInt(part, 16);
        bytes.push(group >> 8, group & 255);
      } else return undefined;
    }
    return bytes;
  };
  const head = groups(halves[0]);
  const tail = groups(halves[1]);
  if (head === undefined || tail === undefined) return undefined;
  const gap = 16 - head.length - tail.length;
  if (halves.length === 1 ? gap !== 0 : gap < 2) return undefined;
  return [...head, ...Array<number>(gap).fill(0), ...tail];
}

/** Returns undefined for invalid text. */
export const parseIp = (text: string): IpAddress | undefined => (text.includes(':') ? parseV6(text) : parseV4(text));

/** Formats an address. For IPv6, `::` replaces the longest run of zero groups (RFC 5952). */
export function formatIp(ip: IpAddress): string {
  if (ip.length === 4) return ip.join('.');
  const groups = Array.from({ length: 8 }, (_, i) => ((ip[2 * i] as number) << 8) | (ip[2 * i + 1] as number));
  let start = -1;
  let length = 1;
  for (let i = 0; i < 8; i++) {
    let run = 0;
    while (i + run < 8 && groups[i + run] === 0) run++;
    if (run > length) {
      start = i;
      length = run;
    }
  }
  const hex = (list: number[]): string => list.map((g) => g.toString(16)).join(':');
  if (start < 0) return hex(groups);
  return `${hex(groups.slice(0, start))}::${hex(groups.slice(start + length))}`;
}

/** Returns an address in canonical form, for use as a key: `fd00::a` for `FD00:0::A`. Keeps invalid text. */
export function canonicalIp(text: string): string {
  const ip = parseIp(text);
  return ip === undefined ? text : formatIp(ip);
}

/** Parses a block such as `10.1.0.0/16`; undefined for invalid text. */
export function parseCidr(text: string): { ip: IpAddress; bits: number } | undefined {
  const [address = '', length = '', ...rest] = text.split('/');
  const ip = parseIp(address);
  if (ip === undefined || rest.length > 0 || !/^[0-9]{1,3}$/.test(length)) return undefined;
  const bits = Number(length);
  return bits > ip.length * 8 ? undefined : { ip, bits };
}

/** Returns the network address of `ip` for the prefix length `bits`. */
export const masked = (ip: IpAddress, bits: number): number[] =>
  ip.map((byte, i) => byte & (0xff00 >> Math.min(8, Math.max(0, bits - i * 8))) & 0xff);

export const isLoopback = (address: string): boolean => address.startsWith('127.') || address === '::1';
