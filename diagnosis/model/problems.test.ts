import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { shuffled } from '../../base/testing/shuffled.ts';
import { ProblemFinder } from '../problem-finder.ts';
import { ago, eventOf, nowMs, objectOf, ownedBy, problemsIn, recordOf } from '../testing/problems-in.ts';
import { bad } from './causes/cause.ts';
import type { AnyObject } from './object.ts';
import { isFault, problemsOf } from './problems.ts';

t.setTimeout(300_000); // busy machines are slow

const chooser = (seed: number) => {
  const random = seededRandom(seed);
  return <T>(...items: T[]): T => items[random.below(items.length)] as T;
};
type Choose = ReturnType<typeof chooser>;

const conditions = (type: string, status: string, more = {}) => ({ conditions: [{ type, status, ...more }] });
const inState = (state: object, ready = false, more = {}) => ({
  phase: 'Running',
  containerStatuses: [{ name: 'main', ready, restartCount: 0, state }],
  ...more,
});
const running = inState({ running: { startedAt: ago(3000) } }, true);
const unwellPods = [
  {},
  { phase: 'Unknown' },
  { phase: 'Failed', reason: 'SomethingNew' },
  { phase: 'Pending', ...conditions('PodScheduled', 'False', { message: 'a plugin of its own says no' }) },
  inState({ waiting: { reason: 'ContainerCreating' } }, false, { phase: 'Pending' }),
  inState({ waiting: { reason: 'CrashLoopBackOff' } }),
  inState({ waiting: { reason: 'ImagePullBackOff' } }),
  inState({ waiting: { reason: 'SomethingNew' } }),
  inState({ running: { startedAt: ago(3000) } }),
  { ...running, ...conditions('Ready', 'False') },
];

/** Generates the objects of a random cluster. `unwell` lists the unhealthy ones. */
function clusterOf(choose: Choose, isHealthy: boolean): { objects: AnyObject[]; unwell: string[] } {
  const objects: AnyObject[] = [];
  const unwell: string[] = [];
  const breaks = (): boolean => !isHealthy && choose(true, false, false);
  const add = (
    type: string,
    name: string,
    isUnwell: boolean,
    { metadata, ...fields }: Record<string, object>,
  ): void => {
    const isStuck = !isHealthy && choose(...Array.from({ length: 20 }, (_, i) => i === 0));
    const deletion = isStuck && {
      deletionTimestamp: ago(600),
      finalizers: choose([], ['example.com/x'], ['foregroundDeletion']),
    };
    const object = objectOf(type, name, {
      metadata: { creationTimestamp: ago(choose(1, 60, 3600)), ...metadata, ...deletion },
      ...fields,
    });
    objects.push(object);
    if (isUnwell || isStuck) unwell.push(`${object.kind}/${name}`);
    if (isUnwell && choose(true, false))
      objects.push(
        eventOf(`${object.kind}/${name}`, choose('FailedCreate', 'FailedMount', 'Odd'), 'exceeded quota: q'),
      );
  };
  const isDown = breaks();
  add('v1/Node', 'node', isDown, { status: conditions('Ready', isDown ? choose('False', 'Unknown') : 'True') });
  for (const name of ['a', 'b', 'c']) {
    const labels = { app: name };
    const spec = {
      nodeName: 'node',
      containers: [{ name: 'main' }],
      volumes: [{ name: 'v', persistentVolumeClaim: { claimName: name } }],
    };
    const isUnbound = breaks();
    const isRefused = breaks();
    const hasFailed = breaks();
    add('v1/PersistentVolumeClaim', name, isUnbound, {
      status: { phase: isUnbound ? choose('Pending', 'Lost') : 'Bound' },
    });
    add('example.com/v1/Shop', name, hasFailed, {
      status: conditions('Ready', hasFailed ? choose('False', 'Unknown') : 'True'),
    });
    const states = (isRefused ? choose([], [0]) : [0, 1]).map(() =>
      breaks() ? choose<object>(...unwellPods) : running,
    );
    const readyReplicas = states.filter((state) => state === running).length;
    const failure =
      isRefused && choose<object>({}, conditions('ReplicaFailure', 'True', { message: 'exceeded quota: q' }));
    const workload = {
      spec: { replicas: 2, template: { metadata: { labels }, spec } },
      status: { readyReplicas, updatedReplicas: 2, ...failure },
    };
    const kind = choose('ReplicaSet', 'StatefulSet');
    const top = choose({}, ownedBy('Shop', name));
    if (kind === 'ReplicaSet') add('apps/v1/Deployment', name, readyReplicas < 2, { ...workload, metadata: top });
    add(`apps/v1/${kind}`, name, readyReplicas < 2, {
      ...workload,
      metadata: kind === 'ReplicaSet' ? ownedBy('Deployment', name) : top,
    });
    for (const [i, status] of states.entries())
      add('v1/Pod', `${name}-${i}`, status !== running, { metadata: { labels, ...ownedBy(kind, name) }, spec, status });
    const isMistyped = breaks();
    const isIdle = breaks();
    add('v1/Service', name, isMistyped || readyReplicas === 0, {
      spec: { selector: isMistyped ? { app: 'x' } : labels, ports: [{ port: 80 }] },
    });
    add('networking.k8s.io/v1/Ingress', name, isMistyped || readyReplicas === 0, {
      spec: { defaultBackend: { service: { name, port: { number: 80 } } } },
    });
    add('batch/v1/Job', name, isIdle, {
      spec: {},
      status: isIdle ? choose<object>({}, conditions('Failed', 'True')) : conditions('Complete', 'True'),
    });
  }
  return { objects, unwell };
}

void t.test('each unhealthy object belongs to exactly one problem', async (t) => {
  const wrong: string[] = [];
  for (let seed = 1; seed <= 60; seed++) {
    const { objects, unwell } = clusterOf(chooser(seed), false);
    const problems = (await problemsIn(objects)).filter(isFault);
    const members = problems.flatMap(({ broken }) => broken.map(({ uid }) => uid));
    for (const uid of new Set([...unwell, ...members])) {
      const count = members.filter((member) => member === uid).length;
      if (count !== 1) wrong.push(`seed ${seed}: ${uid} is in ${count} problems`);
    }
    for (const { subject, cause } of problems)
      if (cause.what === 'could not be checked') wrong.push(`seed ${seed}: ${subject.uid}: ${cause.why}`);
  }
  t.strictSame(wrong.slice(0, 10), []);
});

void t.test('the problems do not depend on the order in which the objects arrived', async (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const { objects } = clusterOf(chooser(seed), false);
    t.strictSame(await problemsIn(shuffled(objects, seed)), await problemsIn(objects), `seed ${seed}`);
  }
});

void t.test('a healthy cluster has no problem', async (t) => {
  const found = [];
  for (let seed = 1; seed <= 10; seed++) found.push(...(await problemsIn(clusterOf(chooser(seed), true).objects)));
  t.strictSame(found, []);
});

void t.test('problemsOf loses no object when causes form a cycle', (t) => {
  const uids = ['a', 'b', 'c', 'd', 'e'];
  const link = (uid: string) => ({ kind: 'pods', namespace: '', name: uid, uid });
  const wrong = Array.from({ length: 500 }, (_, seed) => seed).filter((seed) => {
    const choose = chooser(seed);
    const broken = uids.map((uid) => {
      const more = {
        follows: choose(undefined, [], [choose(...uids)]),
        explains: choose(undefined, ...uids),
        level: choose('bad', 'wait', 'good'),
      };
      return {
        link: link(uid),
        owners: choose([], [link(choose(...uids))]),
        since: '',
        cause: bad(choose('x', 'y'), '', '', more as object),
      };
    });
    const members = problemsOf(broken).flatMap((problem) => problem.broken.map(({ uid }) => uid));
    return members.sort().join() !== uids.join();
  });
  t.strictSame(wrong, []);
  t.end();
});

void t.test('an object that is unready for no known cause counts as broken after five minutes', async (t) => {
  const said = async (seconds: number): Promise<string[]> => {
    const set = objectOf('apps/v1/ReplicaSet', 'web', { metadata: { creationTimestamp: ago(seconds) } });
    return (await problemsIn([set])).map(({ cause }) => `${cause.level}: ${cause.what}`);
  };
  t.strictSame(await said(299), ['wait: is not ready yet']);
  t.strictSame(await said(300), ['bad: has not been ready for 5m, cause unknown']);
});

void t.test('a problem ends as soon as the missing object appears, but remains in the history', async (t) => {
  const record = recordOf([objectOf('v1/Service', 'web', { spec: { selector: { app: 'web' } } })]);
  const finder = new ProblemFinder(record, () => true);
  const count = async (atMs?: number): Promise<number> => (await finder.find('', nowMs, atMs)).problems.length;
  t.equal(await count(), 1);
  record.put(
    'pods',
    objectOf('v1/Pod', 'web', {
      metadata: { labels: { app: 'web' }, creationTimestamp: ago(0) },
      spec: { containers: [{ name: 'main' }] },
      status: running,
    }),
  );
  t.equal(await count(), 0);
  t.equal(await count(nowMs - 1000), 1);
});

void t.test('a referenced object is not reported as missing if the user may not list its kind', async (t) => {
  const record = recordOf([
    objectOf('networking.k8s.io/v1/Ingress', 'web', { spec: { tls: [{ secretName: 'keys' }] } }),
  ]);
  t.equal((await new ProblemFinder(record, () => true).find('', nowMs)).problems.length, 1);
  t.strictSame((await new ProblemFinder(record, (kind) => kind !== 'secrets').find('', nowMs)).problems, []);
});
