import t from 'tap';
import { ApiError } from '../../client/types.ts';
import type { Outage } from '../model/messages.ts';
import { showOutage } from './show-outage.ts';

/** Returns what the page is told after the last of these failures. */
async function outageAfter(...failures: Error[]): Promise<Outage | null> {
  const done = new AbortController();
  let last: Outage | null = null;
  const client = { request: () => Promise.reject(failures.shift()!) };
  await showOutage({ client } as never)(null, {
    signal: done.signal,
    onMore: () => {},
    send: async (outage) => {
      last = outage;
      if (failures.length === 0) done.abort();
    },
  });
  return last;
}

const stopped = new ApiError(0, '', 'connect ECONNREFUSED');

void t.test('showOutage tells refused credentials from a stopped cluster', async (t) => {
  t.hasStrict(await outageAfter(new ApiError(401, 'Unauthorized', 'Unauthorized')), { isUnauthorized: true });
  t.hasStrict(await outageAfter(stopped), { isUnauthorized: false, isReplaced: false });
});

void t.test('showOutage still calls a cluster replaced after its successor stops', async (t) => {
  t.hasStrict(await outageAfter(new Error('self-signed certificate'), stopped), { isReplaced: true });
});
