import t from 'tap';
import { ApiError } from '../types.ts';
import { deletedPodLogs, wasInScope } from './deleted-pods.ts';

void t.test('wasInScope reads the name in a field selector as the API server does', (t) => {
  for (const fieldSelector of ['metadata.name=a', 'metadata.name==a', 'spec.nodeName=n,metadata.name=a']) {
    t.strictSame(
      ['a', 'b'].map((name) => wasInScope({ name }, { fieldSelector })),
      [true, false],
      fieldSelector,
    );
  }
  t.end();
});

void t.test('deletedPodLogs reports a node that is down, but not one without such logs', async (t) => {
  const list = async () => ({ items: ['down', 'stock'].map((name) => ({ metadata: { name } })) });
  const request = (_: string, path: string) => Promise.reject(new ApiError(path.includes('down') ? 502 : 404, '', ''));
  const client = { resource: () => ({ list }), request } as never;
  const problems: string[] = [];
  await deletedPodLogs(client, {}, {}, new AbortController().signal, {}, (text) => problems.push(text));
  t.strictSame(problems, ['cannot read the logs of deleted pods from the node down']);
  const forbidden = { resource: () => ({ list }), request: () => Promise.reject(new ApiError(403, 'Forbidden', 'no')) };
  await t.rejects(deletedPodLogs(forbidden as never, {}, {}, new AbortController().signal), { code: 403 });
});
