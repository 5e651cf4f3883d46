import { readYamlFile } from '../../api/codec/yaml.ts';
import { lastAppliedAnnotation } from '../../api/meta/annotations.ts';
import { deepEqual } from '../../api/meta/deep-equal.ts';
import type { Deployment, ReplicaSet } from '../../api/types/apps-v1.ts';
import { rfc3339, systemClock } from '../../base/clock.ts';
import { UserError } from '../../base/user-error.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import { retryOnConflict } from '../../client/conflicts.ts';
import { resourcePath } from '../../client/resources.ts';
import { differencesOf } from '../../diagnosis/model/differences.ts';
import type { DraftRequest } from '../model/drafts.ts';
import type { AnyObject } from '../../diagnosis/model/object.ts';
import { hideSecrets, restoreSecrets } from '../../diagnosis/record/hide-secrets.ts';
import type { ApiAccess } from './api-access.ts';
import type { Handler } from './exchange.ts';

/** Appears in managedFields, so that users can see that the dashboard made a change. */
const fieldManager = 'dashboard';
const revisionKey = 'deployment.kubernetes.io/revision';
const hashLabel = 'pod-template-hash';

const revisionOf = ({ metadata }: AnyObject): number => Number(metadata?.annotations?.[revisionKey] ?? 0);

/** A rollback keeps these annotations of the Deployment, and takes all others from the ReplicaSet. */
const isKept = (key: string): boolean => key === lastAppliedAnnotation || key.startsWith('deployment.kubernetes.io/');

/** Returns a copy of the Deployment with the pod template of its previous revision, like `kubectl rollout undo`. */
function rolledBack(deployment: AnyObject, sets: readonly AnyObject[]): AnyObject {
  const own = sets.filter(({ metadata }) =>
    metadata?.ownerReferences?.some(({ uid }) => uid === deployment.metadata?.uid),
  );
  const current = revisionOf(deployment);
  const [before] = own.filter((set) => revisionOf(set) < current).sort((a, b) => revisionOf(b) - revisionOf(a));
  const template = (before as ReplicaSet | undefined)?.spec?.template;
  if (template === undefined) throw new UserError('there is no earlier revision');
  const labels = { ...template.metadata?.labels };
  delete labels[hashLabel];
  const annotations = Object.fromEntries([
    ...Object.entries(deployment.metadata?.annotations ?? {}).filter(([key]) => isKept(key)),
    ...Object.entries(before?.metadata?.annotations ?? {}).filter(([key]) => !isKept(key)),
  ]);
  return {
    ...deployment,
    metadata: { ...deployment.metadata, annotations },
    spec: { ...deployment.spec, template: { ...template, metadata: { ...template.metadata, labels } } },
  };
}

function restarted(object: AnyObject): AnyObject {
  const template = (object as Deployment).spec?.template ?? {};
  const annotations = {
    ...template.metadata?.annotations,
    'kubectl.kubernetes.io/restartedAt': rfc3339(systemClock.nowMs()),
  };
  return {
    ...object,
    spec: { ...object.spec, template: { ...template, metadata: { ...template.metadata, annotations } } },
  };
}

/** Copies the fields that a status update changes from `live`. */
function withStatusOf(live: AnyObject, object: AnyObject): AnyObject {
  const { resourceVersion, generation, managedFields } = live.metadata ?? {};
  return {
    ...object,
    status: live.status,
    metadata: { ...object.metadata, resourceVersion, generation, managedFields },
  };
}

function edited(live: AnyObject, yaml: string, original = '{}'): AnyObject {
  const object = withErrorPrefix('this is not valid YAML', () => readYamlFile(yaml) as AnyObject | null);
  const { name, namespace } = object?.metadata ?? {};
  if (object === null || name !== live.metadata?.name || namespace !== live.metadata?.namespace) {
    throw new UserError('the name and the namespace of an object cannot change; create another one instead');
  }
  // a status update during the edit is no conflict, unless the user has edited the status too
  const base = readYamlFile(original) as AnyObject;
  const isCurrent =
    deepEqual(withStatusOf(live, base), withStatusOf(live, live)) && deepEqual(base.status, object.status);
  return restoreSecrets(isCurrent ? withStatusOf(live, object) : object, live);
}

async function wanted(api: ApiAccess, live: AnyObject, { of, wish }: DraftRequest): Promise<AnyObject> {
  if (wish.type === 'edit') return edited(live, wish.yaml, wish.original);
  if (wish.type === 'scale') return { ...live, spec: { ...live.spec, replicas: wish.replicas } };
  if (live.spec?.['paused'] === true) throw new UserError('the Deployment is paused; resume it first');
  if (wish.type === 'restart') return restarted(live);
  const path = await api.pathOf('replicasets.apps', of.namespace);
  const { items } = await api.client.request<{ items: readonly AnyObject[] }>('GET', path);
  return rolledBack(live, items);
}

/** Dry-runs or applies a change. In both cases it responds with the diff between the old and the new object. */
export const draftChange =
  (api: ApiAccess): Handler<'draft'> =>
  async (request, { send }) => {
    const { of, isDryRun } = request;
    const path = resourcePath(await api.ref(of.kind), of.namespace, of.name);
    const query = new URLSearchParams({ fieldManager, fieldValidation: 'Strict', ...(isDryRun && { dryRun: 'All' }) });
    const get = (): Promise<AnyObject> => api.client.request('GET', path);
    const write = async (live: AnyObject): Promise<void> => {
      const next = await wanted(api, live, request);
      const after = await api.client.request<AnyObject>('PUT', `${path}?${query.toString()}`, next);
      await send({ differences: differencesOf(hideSecrets(live), hideSecrets(after)) });
    };
    // only the user can resolve the conflict of an edit
    if (request.wish.type === 'edit') await write(await get());
    else await retryOnConflict({ get }, await get(), write);
  };
