import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { routesOf } from './serve-metrics.ts';

void t.test('/metrics needs an authorized token, and /healthz needs none', async (t) => {
  const codes: Record<string, number> = { 'Bearer admin': 200, 'Bearer guest': 403 };
  const codeFor = async (header = ''): Promise<number> => {
    if (header === 'Bearer late') throw new Error('no API server answers');
    return codes[header] ?? 401;
  };
  const app = await routesOf({ text: async () => 'loops 1\n' }, { codeFor }, silentLog);
  const get = async (url: string, token = ''): Promise<string> => {
    const { statusCode, body } = await app.inject({ url, headers: { authorization: `Bearer ${token}` } });
    return `${statusCode} ${body}`;
  };
  t.match(await get('/metrics?x=1', 'admin'), /^200 loops 1\n.*process_/s);
  t.equal(await get('/metrics', 'guest'), '403 Forbidden\n');
  t.equal(await get('/metrics'), '401 Unauthorized\n');
  t.equal(await get('/metrics', 'late'), '500 no API server answers\n');
  t.equal(await get('/healthz'), '200 ok');
  t.equal(await get('/other'), '404 404 page not found\n');
});
