import t from 'tap';
import type { Step } from '../steps.ts';
import { deletersOf } from './deleters.ts';

const object = (name: string, owner?: string) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name,
    uid: name,
    ownerReferences: owner ? [{ apiVersion: 'v1', kind: 'Pod', name: owner, uid: owner }] : [],
  },
});

void t.test('deletersOf reports who started each deletion', async (t) => {
  const step: Step = { name: '02-delete.yaml', action: 'delete', objects: [object('a')] };
  const marked = { ...object('a'), metadata: { ...object('a').metadata, deletionTimestamp: '2026-01-02T03:04:05Z' } };
  const changes = [
    { before: object('a'), after: marked },
    { before: object('b', 'a'), isOperators: true },
    { before: marked, isOperators: true },
    { before: object('c', 'a') },
    { before: object('d', 'alive') },
  ].map((change, revision) => ({ revision, step, after: undefined, isOperators: false, ...change }));
  t.strictSame(Object.fromEntries(deletersOf(changes)), {
    0: 'the step 02-delete.yaml',
    1: 'the operator',
    3: 'the garbage collector',
    4: "the cluster's controllers",
  });
});
