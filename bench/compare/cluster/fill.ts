import pLimit from 'p-limit';
import { configMaps } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';

const writers = 32;

/** Creates small ConfigMaps in the namespace `default`. */
export async function fillWithConfigMaps(client: KubeClient, count: number): Promise<void> {
  const names = Array.from({ length: count }, (_, i) => `small-${i}`);
  await pLimit(writers).map(names, (name) => {
    const metadata = { name, namespace: 'default', labels: { app: 'bench' } };
    return client.resource(configMaps).create({ metadata, data: { a: 'one', b: 'two', c: 'three' } });
  });
}
