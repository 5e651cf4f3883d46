import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { ApiError, type KubeClient } from '../../../client/types.ts';
import { requestCertificate } from './request-certificate.ts';

/** Requests a certificate from a server whose first answer to a poll is an error with this code. */
function requestDespite(code: number) {
  const errors = [new ApiError(code, '', 'the poll failed')];
  const resource = {
    create: async () => ({ metadata: { name: 'csr-1' } }),
    get: () =>
      errors.length > 0 ? Promise.reject(errors.pop()) : Promise.resolve({ status: { certificate: 'b2s=' } }),
  };
  const client = { resource: () => resource } as unknown as KubeClient;
  const { signal } = new AbortController();
  return requestCertificate({ nodeName: 'n1', use: 'client' }, { client, clock: systemClock, signal });
}

void t.test('requestCertificate keeps polling during an outage, and gives up on a deleted request', async (t) => {
  const pairs = await Promise.all([0, 429, 503].map(requestDespite));
  for (const { cert } of pairs) t.equal(cert, 'ok');
  await t.rejects(requestDespite(404), /the poll failed/);
});
