/**
 * Kuorum reports the same storage versions as kube-apiserver. The decodable versions are not compared, because Kuorum
 * cannot read versions that Kubernetes has retired.
 */
import t from 'tap';
import type { StorageVersionList } from '../../api/types/apiserverinternal-v1alpha1.ts';
import { eventually } from '../../testing/eventually.ts';
import type { Send } from '../kinds/play.ts';
import { withOwnServer } from '../kinds/own-server.ts';
import { withRealServer } from '../kinds/real-server.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';

const settings = { served: 'internal.apiserver.k8s.io/v1alpha1', features: ['StorageVersionAPI'] as const };

async function reportsOf(send: Send): Promise<Record<string, readonly unknown[]>> {
  await eventually('the server is ready', async () => (await send('GET', '/readyz')).status === 200);
  const { json } = await send('GET', '/apis/internal.apiserver.k8s.io/v1alpha1/storageversions');
  return Object.fromEntries(
    (json as StorageVersionList).items.map(({ metadata, status }) => {
      const [report] = status?.storageVersions ?? [];
      // sort the versions, because kube-apiserver lists them in the random order of a Go map
      const served = report?.servedVersions?.toSorted();
      return [metadata?.name ?? '', [report?.encodingVersion, served, status?.commonEncodingVersion]];
    }),
  );
}

void t.test(
  'storage versions are those of kube-apiserver',
  { skip: skipUnlessInstalled('kube-apiserver') },
  async (t) => {
    const expected = await withRealServer(reportsOf, settings);
    t.ok(Object.keys(expected).length > 50);
    t.strictSame(await withOwnServer(reportsOf, settings), expected);
  },
);
