import t from 'tap';
import { ApiError } from '../client/types.ts';
import type { KubeClient } from '../client/types.ts';
import { applyObjects } from './apply-objects.ts';

function applyFailing(failure: Error): Promise<void> {
  const client = { request: () => Promise.reject(failure), close: () => Promise.resolve() } as unknown as KubeClient;
  const object = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' } };
  return applyObjects(
    () => client,
    [{ object, source: 'a.yaml: ' }],
    () => {},
  );
}

void t.test('applyObjects reports a refusal as a UserError, and passes a bug on unchanged', async (t) => {
  await t.rejects(applyFailing(new ApiError(403, 'Forbidden', 'no')), {
    name: 'UserError',
    message: 'a.yaml: Pod web: no',
  });
  const bug = new TypeError('x is not a function');
  t.equal(await applyFailing(bug).catch((error: unknown) => error), bug);
});
