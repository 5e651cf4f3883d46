/**
 * Returns the program of the image `kuorum.dev/hello`. `page` is HTML with placeholders such as `{pod}`.
 * The program is a string because the image's id depends on it, and each bundle would compile a function differently.
 */
export const helloProgram = (page: string): string => String.raw`const http = require('node:http');
const os = require('node:os');
const { env } = process;
const port = Number(env.PORT ?? 8080);
const facts = { pod: env.POD_NAME ?? os.hostname(), node: env.NODE_NAME ?? 'unknown', image: env.HELLO_IMAGE ?? '' };
const text = 'Hello from pod ' + facts.pod + '\nnode:  ' + facts.node + '\nimage: ' + facts.image + '\n';
const escaped = (value) => value.replace(/[&<>"]/g, (sign) => '&#' + sign.charCodeAt(0) + ';');
const html = ${JSON.stringify(page)}.replace(/\{(pod|node|image)\}/g, (_, name) => escaped(facts[name]));
const server = http.createServer(({ method, url, headers, socket }, response) => {
  const isProbe = headers['user-agent']?.startsWith('kube-probe/');
  if (!isProbe) console.log('%s %s from %s', method, url, socket.remoteAddress?.replace('::ffff:', ''));
  // /work?ms=50 keeps a CPU busy for 50 ms, so that users can try out autoscaling
  const busyMs = Number(/^\/work\?ms=(\d{1,3})$/.exec(url)?.[1] ?? 0);
  const before = process.cpuUsage();
  while (process.cpuUsage(before).user < busyMs * 1000);
  const isForBrowser = headers.accept?.includes('text/html');
  response.setHeader('content-type', (isForBrowser ? 'text/html' : 'text/plain') + '; charset=utf-8');
  response.end(isForBrowser ? html : text);
});
server.listen(port, () => console.log(text + 'listening on port ' + port));
// as PID 1 of a container, this process would ignore these signals if it had no handler
for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => process.exit(0));
`;
