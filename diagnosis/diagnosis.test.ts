import t from 'tap';
import type { KubeClient } from '../client/types.ts';
import { lastLines } from './diagnosis.ts';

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
