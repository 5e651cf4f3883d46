import t from 'tap';
import type { KubeObject } from '../meta/kube-object.ts';
import { featuresOf } from '../schema/features.ts';
import { dropDisabledFields, validateFeatures } from './feature-rules.ts';
import type { Kind } from './kind.ts';
import { replicaSet } from './apps/replica-set.ts';
import { lease } from './coordination/lease.ts';
import { pod } from './core/pod.ts';
import { horizontalPodAutoscaler } from './autoscaling/horizontal-pod-autoscaler.ts';

const features = featuresOf({ emulatedMinor: 36 });

/** Returns a custom kind with the name of a built-in one. */
const namesake = ({ info }: Pick<Kind, 'info'>): Pick<Kind, 'info'> => ({ info: { ...info, group: 'example.com' } });

void t.test('feature gates do not apply to a custom kind with the name of a built-in one', async (t) => {
  const object: KubeObject = { spec: { strategy: 'a', minReplicas: 0 } };
  dropDisabledFields(namesake(lease), object, undefined, features);
  t.strictSame(object, { spec: { strategy: 'a', minReplicas: 0 } });
  t.strictSame(validateFeatures(namesake(horizontalPodAutoscaler), object, undefined, features), []);
});

void t.test('an update keeps the fields of a disabled feature only if the stored object uses it', async (t) => {
  const volumes = (): object[] => [{ name: 'a', emptyDir: { mode: 0o700 } }];
  const object: KubeObject = { spec: { volumes: volumes(), evictionResponders: [{ name: 'a' }] } };
  dropDisabledFields(pod, object, { spec: { volumes: volumes() } }, features);
  t.strictSame(object, { spec: { volumes: volumes() } });
});

void t.test("a Deployment's ReplicaSet keeps the fields of a disabled feature", async (t) => {
  const spec = (emptyDir: object): object => ({ template: { spec: { volumes: [{ name: 'a', emptyDir }] } } });
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'Deployment', name: 'a', uid: '1' }];
  const owned: KubeObject = { metadata: { ownerReferences }, spec: spec({ mode: 0o700 }) };
  const alone: KubeObject = { spec: spec({ mode: 0o700 }) };
  for (const object of [owned, alone]) dropDisabledFields(replicaSet, object, undefined, features);
  t.strictSame([owned.spec, alone.spec], [spec({ mode: 0o700 }), spec({})]);
});
