/**
 * Records the last use of legacy service account tokens, which never expire. kube-controller-manager invalidates an
 * auto-generated token after a year without use. Time before the start of this tracking does not count.
 */
import { dateOf, lastUsedLabel, trackingConfigMap } from '../../api/meta/legacy-tokens.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { dayMs } from '../../base/clock.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import type { PostStartHook } from '../bootstrap/post-start-hook.ts';

const namespace = 'kube-system';

/** Writes the date of use to the Secret, once a day. */
export async function markTokenUsed(secret: KubeObject, store: ObjectStore, nowMs: number): Promise<void> {
  const { labels } = secret.metadata ?? {};
  const known = labels?.[lastUsedLabel];
  // another server's clock may already show the next day
  if (known === dateOf(nowMs) || known === dateOf(nowMs + dayMs)) return;
  const marked = { ...secret.metadata, labels: { ...labels, [lastUsedLabel]: dateOf(nowMs) } };
  // after a conflict, the next request tries again
  await store.update('', 'secrets', { ...structuredClone(secret), metadata: marked }).catch(() => {});
}

/** Records the start of the tracking. */
export const tokenTrackingHook = (nowMs: () => number): PostStartHook => ({
  name: 'start-legacy-token-tracking-controller',
  async run(store) {
    const data = { since: dateOf(nowMs()) };
    await store.ensure('', 'configmaps', {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: trackingConfigMap, namespace },
      data,
    });
  },
});
