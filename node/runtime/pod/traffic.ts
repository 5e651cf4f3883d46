/** The traffic of an interface, as the pod sees it. */
export interface Traffic {
  readonly rxBytes: number;
  readonly rxPackets: number;
  readonly rxErrors: number;
  readonly rxDropped: number;
  readonly txBytes: number;
  readonly txPackets: number;
  readonly txErrors: number;
  readonly txDropped: number;
}

/**
 * Parses the node's /proc/net/dev, which lists the node's end of each pod's veth pair. The directions are swapped: what
 * that end receives, the pod has sent.
 */
export function trafficIn(text: string): Map<string, Traffic> {
  const found = new Map<string, Traffic>();
  for (const line of text.split('\n')) {
    const [, name, counters] = /^\s*(\S+):\s*(.+)$/.exec(line) ?? [];
    if (name === undefined || counters === undefined) continue;
    const [sent = [], received = []] = [counters.split(/\s+/).slice(0, 8), counters.split(/\s+/).slice(8)].map((list) =>
      list.map(Number),
    );
    found.set(name, {
      rxBytes: received[0] ?? 0,
      rxPackets: received[1] ?? 0,
      rxErrors: received[2] ?? 0,
      rxDropped: received[3] ?? 0,
      txBytes: sent[0] ?? 0,
      txPackets: sent[1] ?? 0,
      txErrors: sent[2] ?? 0,
      txDropped: sent[3] ?? 0,
    });
  }
  return found;
}
