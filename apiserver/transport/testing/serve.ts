import type { Test } from 'tap';
import { silentLog } from '../../../base/log.ts';
import type { TestCa } from '../../../testing/certificates.ts';
import { HttpServer, type HttpServerOptions } from '../http-server.ts';

/** Starts a server on a free port, and closes it when the test ends. `ca` signs the server and its clients. */
export async function serve(
  t: Test,
  ca: TestCa,
  own: Partial<HttpServerOptions> & Pick<HttpServerOptions, 'handle'>,
): Promise<HttpServer> {
  const server = new HttpServer({
    host: '127.0.0.1',
    port: 0,
    tls: await ca.issue('CN=localhost'),
    authorities: [ca.cert],
    log: silentLog,
    refuse: (ctx) => ctx.reply.send(400, 'text/plain', 'refused'),
    ...own,
  });
  await server.listen();
  t.teardown(() => server.close(0));
  return server;
}
