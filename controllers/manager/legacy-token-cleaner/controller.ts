import { dateOf, invalidSinceLabel, trackingConfigMap } from '../../../api/meta/legacy-tokens.ts';
import { podReferences } from '../../../api/pods/pod-references.ts';
import type { Secret, ServiceAccount } from '../../../api/types/core-v1.ts';
import { isConflict, isNotFound, messageOf } from '../../../client/api-errors.ts';
import { configMaps, pods, secrets, serviceAccounts } from '../../../client/resources.ts';
import { keyOf } from '../../../client/types.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { periodicController } from '../periodic.ts';
import { accountOf, tokenSecrets } from '../serviceaccount-token/plan.ts';
import { planTokenCleanup, isTrackedLongEnough } from './plan.ts';

const periodMs = 24 * 3_600_000;

/**
 * Invalidates unused legacy tokens, and deletes them later. Old versions of Kubernetes created one such token Secret
 * for each service account.
 */
export function legacyTokenCleanerController(context: ControllerContext): Controller {
  const { client, clock, informers, log, settings } = context;
  const known = informers.informer(secrets, tokenSecrets).lister;
  const accounts = informers.informer(serviceAccounts).lister;
  const podLister = informers.informer(pods).lister;
  const secretClient = client.resource(secrets);

  const findAccount = (secret: Secret): ServiceAccount | undefined => {
    const { name, uid } = accountOf(secret);
    const account = accounts.get(name, secret.metadata?.namespace);
    return uid && uid !== account?.metadata?.uid ? undefined : account;
  };

  const carryOut = async (secret: Secret, fate: 'invalidate' | 'delete'): Promise<void> => {
    const { name = '', namespace, uid, resourceVersion } = secret.metadata ?? {};
    log.info({ secret: keyOf(secret) }, `${fate} an unused token of a service account`);
    if (fate === 'delete') {
      await secretClient.delete(name, namespace, { preconditions: { resourceVersion } });
      return;
    }
    const labels = { [invalidSinceLabel]: dateOf(clock.nowMs()) };
    await secretClient.patch(name, 'merge', { metadata: { uid, labels } }, namespace);
  };

  return periodicController(context, periodMs, async () => {
    const nowMs = clock.nowMs();
    const unusedMs = settings.legacyTokenCleanUpMs;
    const { data } = await client.resource(configMaps).get(trackingConfigMap, 'kube-system');
    if (!isTrackedLongEnough(data?.['since'], unusedMs, nowMs)) return;
    const mounted = new Set<string>();
    for (const pod of podLister.list())
      for (const name of podReferences(pod).secrets) mounted.add(`${pod.metadata?.namespace}/${name}`);
    for (const secret of known.list()) {
      const isMounted = mounted.has(keyOf(secret));
      const fate = planTokenCleanup(secret, { account: findAccount(secret), isMounted, periodMs: unusedMs, nowMs });
      if (fate === 'keep') continue;
      try {
        await carryOut(secret, fate);
      } catch (error) {
        // A client has just used, changed or deleted the Secret.
        if (isNotFound(error) || isConflict(error)) continue;
        log.warn(
          { secret: keyOf(secret), error: messageOf(error) },
          'could not clean up a token; trying again tomorrow',
        );
      }
    }
  });
}
