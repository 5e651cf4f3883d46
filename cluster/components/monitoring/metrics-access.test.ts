import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { startTestServer } from '../../../testing/api-server.ts';
import { MetricsAccess } from './metrics-access.ts';

void t.test('MetricsAccess admits only valid tokens that may read /metrics', async (t) => {
  const text = 'reader,reader,1,system:monitoring\nother,other,2\n';
  const server = await startTestServer({ tokenFile: { name: 'tokens', text } });
  t.teardown(() => server.stop());
  const access = new MetricsAccess({ servers: [server.url], ca: server.ca.cert }, systemClock);
  for (const [authorization, code] of [
    ['Bearer reader', 200],
    ['Bearer other', 403],
    ['Bearer unknown', 401],
    ['Basic reader', 401],
    [undefined, 401],
  ] as const) {
    t.equal(await access.codeFor(authorization), code, String(authorization));
  }
});
