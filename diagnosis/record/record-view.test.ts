import t from 'tap';
import { everything } from '../../api/meta/labels.ts';
import { ProblemFinder } from '../problem-finder.ts';
import { nowMs, objectOf, problemsIn, recordOf } from '../testing/problems-in.ts';
import { ClusterRecord } from './cluster-record.ts';
import { NameIndex } from './name-index.ts';
import { RecordView } from './record-view.ts';

void t.test('the diagnosis of many deleted claims reads each pod once', async (t) => {
  const record = new ClusterRecord();
  const count = 50;
  const deleted = { deletionTimestamp: '2020-01-01T00:00:00Z', finalizers: ['kubernetes.io/pvc-protection'] };
  const named = (name: string) => ({ name, namespace: 'shop', uid: name, resourceVersion: '1' });
  for (let i = 0; i < count; i++) {
    const spec = {
      nodeName: 'n',
      containers: [],
      volumes: [{ name: 'v', persistentVolumeClaim: { claimName: `data-${i}` } }],
    };
    record.put('pods', {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: named(`db-${i}`),
      spec,
      status: { phase: 'Succeeded' },
    });
    const metadata = { ...named(`data-${i}`), ...deleted };
    record.put('persistentvolumeclaims', { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata });
  }
  // oxlint-disable-next-line unbound-method -- `capture` passes `this` on
  const reads = t.capture(RecordView.prototype, 'get', RecordView.prototype.get);
  const { problems } = await new ProblemFinder(record, () => true).find('', Date.now());
  t.match(problems.map(({ cause }) => cause.why).join('\n'), /mount it: db-\d+\.$/m);
  t.equal(reads().filter(({ args }) => args[0] === 'pods').length, count);
});

const many = <T>(make: (i: number) => T): T[] => Array.from({ length: 50 }, (_, i) => make(i));
const serviceOf = (app: string, namespace = 'shop') =>
  objectOf('v1/Service', app, { metadata: { namespace }, spec: { selector: { app } } });
const podOf = (app: string, phase: string, namespace = 'shop') =>
  objectOf('v1/Pod', app, { metadata: { namespace, labels: { app }, resourceVersion: phase }, status: { phase } });

for (const [name, namespaceOf] of [
  ['their own namespace', () => 'shop'],
  ['other namespaces', (i: number) => `n${i}`],
] as const) {
  void t.test(`Services do not each scan the finished pods of ${name}`, async (t) => {
    const record = recordOf([
      ...many((i) => podOf(`done-${i}`, 'Succeeded')),
      ...many((i) => [serviceOf(`web-${i}`, namespaceOf(i)), podOf(`web-${i}`, 'Running', namespaceOf(i))]).flat(),
    ]);
    const finished = record.objects.get('Pod/done-0')!;
    let reads = 0;
    for (const [field, value] of Object.entries(finished) as [string, unknown][]) {
      const get = (): unknown => {
        reads++;
        return value;
      };
      Object.defineProperty(finished, field, { get });
    }
    await new ProblemFinder(record, () => true).find('', nowMs);
    t.ok(reads < 30, `${reads} reads`);
  });
}

void t.test('RecordView.pods omits a pod once it has finished, but not in the past', async (t) => {
  const record = recordOf([podOf('web', 'Running')]);
  const view = new RecordView(record, () => true, nowMs);
  t.equal(view.pods('shop', everything).length, 1);
  record.put('pods', podOf('web', 'Succeeded'), Date.now() + 1000);
  record.put('pods', podOf('new', 'Running'), Date.now() + 1000);
  const namesIn = (each: RecordView) => each.pods('shop', everything).map(({ metadata }) => metadata?.name);
  t.strictSame(namesIn(view), ['new']);
  t.strictSame(namesIn(new RecordView(record, () => true, nowMs, Date.now())), ['web']);
});

void t.test('the diagnosis of a Service without pods unpacks only a Job that it selects', async (t) => {
  const jobs = many((i) =>
    objectOf('batch/v1/Job', `job-${i}`, {
      spec: { template: { metadata: { labels: { app: `app-${i % 2}` } } } },
      status: { conditions: [{ type: 'Complete', status: 'True' }] },
    }),
  );
  // oxlint-disable-next-line unbound-method -- `capture` passes `this` on
  const reads = t.capture(RecordView.prototype, 'get', RecordView.prototype.get);
  const problems = await problemsIn([...jobs, serviceOf('app-1'), serviceOf('other')]);
  t.strictSame(
    problems.flatMap(({ broken }) => broken.map(({ name }) => name)),
    ['other'],
  );
  t.equal(reads().filter(({ args }) => args[0] === 'jobs.batch').length, 1);
});

void t.test('the diagnosis of many broken references lists all namespaces once', async (t) => {
  const objects = many((i) => {
    const metadata = (kind: string) => ({ namespace: `n${i}`, uid: `${kind}/${i}` });
    const roleRef = { kind: 'Role', name: `role-${i + 1}` };
    return [
      objectOf('rbac.authorization.k8s.io/v1/Role', `role-${i}`, { metadata: metadata('Role') }),
      objectOf('rbac.authorization.k8s.io/v1/RoleBinding', 'b', { metadata: metadata('RoleBinding'), roleRef }),
    ];
  });
  // oxlint-disable-next-line unbound-method -- `capture` passes `this` on
  const lists = t.capture(NameIndex.prototype, 'ofKind', NameIndex.prototype.ofKind);
  const problems = await problemsIn(objects.flat());
  t.match(problems.map(({ cause }) => cause.why).join('\n'), /no Role role-7\. There is one in the namespace n7\./);
  t.equal(lists().filter(({ args }) => !args[1]).length, 1);
});
