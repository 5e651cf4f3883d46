import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { startNode } from './testing/node.ts';

void t.test('a kubelet cleans up the logs of a deleted pod whose folder is already gone', async (t) => {
  const node = await startNode(t);
  const logs = join(node.dataDir, 'logs', 'pods', 'default_a_uid-of-a');
  await node.restart(async () => mkdirSync(join(logs, 'c'), { recursive: true }));
  await eventually('the logs have moved', () => !existsSync(logs));
  t.ok(
    existsSync(join(node.dataDir, 'logs', 'deleted', 'uid-of-a', 'c')),
    'they expire like those of other deleted pods',
  );
});

void t.test("a kubelet removes the folders of unknown pods, but not a user's files beside them", async (t) => {
  const node = await startNode(t);
  const pods = join(node.dataDir, 'pods');
  const left = join(pods, randomUUID());
  await node.restart(async () => {
    for (const folder of [join(pods, 'myapp'), left]) mkdirSync(folder, { recursive: true });
  });
  await eventually("the pod's folder is gone", () => !existsSync(left));
  await node.restart(async () => t.ok(existsSync(join(pods, 'myapp'))));
});
