import t from 'tap';
import type { KubeClient } from '../client/types.ts';
import { diagnose, lastLines } from './diagnosis.ts';
import { nowMs, objectOf, recordOf } from './testing/problems-in.ts';

void t.test('lastLines returns the end of a log, however long its lines are', async (t) => {
  for (const length of [10, 2000, 16_000, 300_000]) {
    const lines = [...Array<string>(200).fill('x'.repeat(length)), 'fatal'];
    const request = async (_method: string, path: string) => {
      const { tailLines, limitBytes } = Object.fromEntries(new URLSearchParams(path.split('?')[1]));
      return lines.slice(-Number(tailLines)).join('\n').slice(0, Number(limitBytes));
    };
    const pod = { kind: 'pods', namespace: 'shop', name: 'web', uid: '' };
    const read = await lastLines({ request } as unknown as KubeClient, pod, { container: 'app', previous: true }, 200);
    t.ok(read.at(-1) === 'fatal', `lines of ${length} bytes`);
  }
});

void t.test('the diagnosis of one pod includes the NetworkPolicies that select it, and no others', async (t) => {
  const podOf = (name: string) =>
    objectOf('v1/Pod', name, { metadata: { labels: { app: name } }, spec: { containers: [] } });
  const spec = { podSelector: { matchLabels: { app: 'client' } }, policyTypes: ['Egress'] };
  const record = recordOf([
    podOf('client'),
    podOf('web'),
    objectOf('networking.k8s.io/v1/NetworkPolicy', 'fence', { spec }),
  ]);
  const notesOn = async (uid: string) => {
    const reading = { record, knows: () => true, unread: [] };
    const { notes } = await diagnose({} as KubeClient, reading, { namespace: 'shop', uid }, nowMs);
    return notes.map(({ name, what }) => `${name} ${what}`);
  };
  t.strictSame(await notesOn('Pod/client'), ['fence blocks DNS for client']);
  t.strictSame(await notesOn('Pod/web'), []);
});
