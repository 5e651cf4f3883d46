import t from 'tap';
import { parseLabelSelector } from '../../api/meta/labels.ts';
import { ProblemFinder } from '../../diagnosis/problem-finder.ts';
import { objectOf, ownedBy, recordOf } from '../../diagnosis/testing/problems-in.ts';
import type { ObjectView } from '../model/object-view.ts';
import { pastTable } from './past-table.ts';
import { changeList } from './show-changes.ts';
import { showObject } from './show-object.ts';

const changeMs = Math.floor(Date.now() / 1000) * 1000 - 500;
const beforeMs = changeMs - 1000;
const labels = { app: 'db' };
const pod = (uid: string, phase: string) =>
  objectOf('v1/Pod', 'db-0', { metadata: { uid, labels, ...ownedBy('Database', 'db') }, status: { phase } });

// at `changeMs`, a pending pod replaces a running one of the same name
const record = recordOf([
  objectOf('example.com/v1/Database', 'db'),
  objectOf('v1/Service', 'db', { spec: { selector: labels } }),
  pod('old', 'Running'),
]);
record.remove('old', changeMs);
record.put('pods', pod('new', 'Pending'), changeMs);

void t.test('the cluster at the time of a change contains that change', async (t) => {
  const { changes } = changeList(
    record,
    { hasPast: true },
    { namespace: '', uid: '', isWhole: true, count: 1 },
    changeMs,
  );
  t.strictSame([...pastTable(record, 'pods', '', Date.parse(changes[0]!.at)).rows.keys()], ['new']);
});

void t.test('a table of the past has only the objects that match the label selector', async (t) => {
  const uids = (selector: string) => [
    ...pastTable(record, 'pods', '', beforeMs, parseLabelSelector(selector)).rows.keys(),
  ];
  t.strictSame(['', 'app=db', 'app=web'].map(uids), [['old'], ['old'], []]);
});

void t.test('the problems of the past consider an object whose name another one has taken', async (t) => {
  const { problems } = await new ProblemFinder(record, () => true).find('', changeMs, beforeMs);
  t.strictSame(
    problems.map(({ cause }) => cause.what),
    [],
  );
});

void t.test('an object of the past has the pods of that time', async (t) => {
  const request = {
    kind: 'databases.example.com',
    namespace: 'shop',
    name: 'db',
    at: new Date(beforeMs).toISOString(),
  };
  const views: ObjectView[] = [];
  const send = async (view: ObjectView): Promise<void> => void views.push(view);
  await showObject({} as never, record, () => true)(request, { send } as never);
  t.strictSame(
    views[0]?.children.map(({ brief }) => brief.text),
    ['Running'],
  );
});
