/** Finds machines that `kuorum recover` treated as lost, but that still run as a separate cluster (split brain). */
import { hostPort } from '../../base/net/host-port.ts';
import { dayMs, systemClock } from '../../base/clock.ts';
import { readAddressFile } from '../link/addresses.ts';
import { addressFileOf } from '../link/link.ts';
import { askDirectly } from '../members/status/machine-report.ts';
import { removedText } from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';

/** For this long after a recovery, `kuorum status` checks whether the lost machines are still running. */
const askedForMs = dayMs;
const dialMs = 1000;

/**
 * Returns a warning for each lost machine that still runs. Neither side stops by itself, because each has writes that
 * the other lacks, so the user must choose.
 */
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
        'cluster, with different data. Choose one of the two clusters. Run `kuorum reset` on the machines of the other one, and invite them again'
      );
    });
  return (await Promise.all(warnings)).flat();
}
