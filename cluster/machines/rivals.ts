/** Finds machines that a recovery assumed lost, but that continue as a separate cluster. */
import { hostPort } from '../../base/net/host-port.ts';
import { dayMs, systemClock } from '../../base/clock.ts';
import { readAddressFile } from '../link/addresses.ts';
import { addressFileOf } from '../link/link.ts';
import { askDirectly } from '../members/status/machine-report.ts';
import { removedText } from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';

/** After this time, `kuorum status` stops waiting for machines that are really gone. */
const askedForMs = dayMs;
const dialMs = 1000;

/** Neither side stops, because each has writes that the other lacks. So the user must choose. */
export async function splitBrainWarnings(layout: Layout): Promise<string[]> {
  const recovery = layout.config.machines?.recovery;
  if (recovery === undefined || systemClock.nowMs() - recovery.atMs > askedForMs) return [];
  const addresses = readAddressFile(addressFileOf(layout.dataDir))?.addresses ?? [];
  const warnings = addresses
    .filter(({ key }) => recovery.lost.includes(key))
    .map(async ({ key, hosts, port }) => {
      const asked = await askDirectly(layout, { key }, dialMs);
      if (asked.state !== 'refused' || asked.why !== removedText) return [];
      return (
        `The machine at ${hostPort(hosts[0] ?? '', port)}, which \`kuorum recover\` has removed, continues as a second ` +
        'cluster, with other writes. Choose one of the two. Run `kuorum reset` on the machines of the other, and invite them again'
      );
    });
  return (await Promise.all(warnings)).flat();
}
