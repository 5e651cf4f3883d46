import t from 'tap';
import type { Container, Pod } from '../../../api/types/core-v1.ts';
import type { OwnerReference } from '../../../api/types/meta-v1.ts';
import { runsToCompletion } from './runs-to-completion.ts';

const init: Container = { name: 'init', image: 'app' };
const sidecar: Container = { name: 'sidecar', image: 'app', restartPolicy: 'Always' };
const main: Container = { name: 'main', image: 'app' };
const debug: Container = { name: 'debug', image: 'app' };
const owner = (apiVersion: string, kind: string): OwnerReference[] => [
  { apiVersion, kind, name: 'o', uid: 'u', controller: true },
];
const hook = { 'helm.sh/hook': 'post-install' };

const cases: [name: string, metadata: Pod['metadata'], completing: string[]][] = [
  ['a bare pod', {}, ['init']],
  ['a pod of a Job', { ownerReferences: owner('batch/v1', 'Job') }, ['init', 'main']],
  ['a pod of a Job from another API group', { ownerReferences: owner('example.com/v1', 'Job') }, ['init']],
  ['a pod that is a Helm hook', { annotations: hook }, ['init', 'main']],
  ['an annotated ReplicaSet pod', { annotations: hook, ownerReferences: owner('apps/v1', 'ReplicaSet') }, ['init']],
];
for (const [name, metadata, completing] of cases) {
  void t.test(`runsToCompletion finds the containers that are expected to exit in ${name}`, (t) => {
    const spec = { initContainers: [init, sidecar], containers: [main], ephemeralContainers: [debug] };
    const found = [init, sidecar, main, debug].filter((container) => runsToCompletion({ metadata, spec }, container));
    t.strictSame(
      found.map((container) => container.name),
      completing,
    );
    t.end();
  });
}
