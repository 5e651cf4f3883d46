import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Log } from '../../base/log.ts';
import type { KubeletServerSettings } from '../../node/kubelet/server/kubelet-request.ts';
import type { Layout } from '../state/layout/layout.ts';
import { readPkiFile } from '../state/pki/pem-files.ts';
import { servingPair } from '../state/pki/renewed-pair.ts';

/**
 * Returns the kubelet's server settings. The kubelet listens on any free port, and reports the port in the node's
 * status. Undefined if the component has no serving certificate, as in clusters of older versions.
 */
export async function kubeletServerOf(
  layout: Layout,
  component: string,
  log: Log,
): Promise<KubeletServerSettings | undefined> {
  if (!existsSync(join(layout.pkiDir, `${component}-server.crt`))) return undefined;
  const clientCa = readPkiFile(layout.pkiDir, 'ca.crt');
  return { port: 0, ...(await servingPair(layout, `${component}-server`, log)), clientCa };
}
