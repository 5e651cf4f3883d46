import type * as Http from 'node:http';
import type * as Os from 'node:os';

/**
 * The program of the image `kuorum.dev/hello`. The image contains only the source code of this function, so the
 * function must not use imports or anything else in this file. `page` is HTML with placeholders such as `{pod}`.
 */
export function serveHello(load: (name: string) => unknown, page: string): void {
  const http = load('node:http') as typeof Http;
  const os = load('node:os') as typeof Os;
  const { env } = process;
  const port = Number(env['PORT'] ?? 8080);
  const facts: Readonly<Record<string, string>> = {
    pod: env['POD_NAME'] ?? os.hostname(),
    node: env['NODE_NAME'] ?? 'unknown',
    image: env['HELLO_IMAGE'] ?? '',
  };
  const text = `Hello from pod ${facts['pod']}\nnode:  ${facts['node']}\nimage: ${facts['image']}\n`;
  const escaped = (value = ''): string => value.replace(/[&<>"]/g, (sign) => `&#${sign.charCodeAt(0)};`);
  const html = page.replace(/\{(pod|node|image)\}/g, (_, name: string) => escaped(facts[name]));
  const server = http.createServer((request, response) => {
    const { method, url, headers, socket } = request;
    const isProbe = headers['user-agent']?.startsWith('kube-probe/') ?? false;
    if (!isProbe) process.stdout.write(`${method} ${url} from ${socket.remoteAddress?.replace('::ffff:', '')}\n`);
    // `/work?ms=50` keeps a CPU busy for 50 ms, so that users can try out autoscaling
    const busyMs = Number(/^\/work\?ms=(\d{1,3})$/.exec(url ?? '')?.[1] ?? 0);
    const before = process.cpuUsage();
    while (process.cpuUsage(before).user < busyMs * 1000);
    const isForBrowser = headers.accept?.includes('text/html') ?? false;
    response.setHeader('content-type', `text/${isForBrowser ? 'html' : 'plain'}; charset=utf-8`);
    response.end(isForBrowser ? html : text);
  });
  server.listen(port, () => void process.stdout.write(`${text}listening on port ${port}\n`));
  // as PID 1 of a container, this process would ignore these signals if it had no handler
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => process.exit(0));
}
