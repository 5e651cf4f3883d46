import t from 'tap';
import { objectOf, problemsIn } from '../testing/problems-in.ts';
import { withStalls } from './replica-problems.ts';

void t.test('withStalls replaces only the problems that wait for the stalled component', async (t) => {
  const failure = { type: 'ReplicaFailure', status: 'True', message: 'violates PodSecurity "restricted:latest"' };
  const problems = await problemsIn([
    objectOf('apps/v1/Deployment', 'web', { spec: { replicas: 3 }, status: { conditions: [failure] } }),
    objectOf('v1/Pod', 'new', { spec: { containers: [{ name: 'main' }] }, status: { phase: 'Pending' } }),
  ]);
  const groups = (name: string, isPartial = false): string[][] =>
    withStalls([{ name, why: 'x', repair: 'y', isPartial }], problems).map(({ broken }) =>
      broken.map((link) => link.name),
    );
  t.strictSame(groups('kube-scheduler'), [['kube-scheduler', 'new'], ['web']]);
  t.strictSame(groups('kube-controller-manager'), [['kube-controller-manager', 'web'], ['new']]);
  t.strictSame(groups('kube-controller-manager', true), [['kube-controller-manager'], ['web'], ['new']]);
});
