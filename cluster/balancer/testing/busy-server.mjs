// An HTTPS server that can be too busy to respond: /compute blocks until the file at process.argv[2] exists.
// The parent process sends the certificate, and receives the port.
import { existsSync } from 'node:fs';
import { createServer } from 'node:https';

const large = Buffer.alloc(100_000_000, 'x');

const answers = {
  '/pid': () => String(process.pid),
  '/large': () => large,
  '/compute': () => {
    while (!existsSync(process.argv[2]));
    return 'computed';
  },
};

process.once('message', (tls) => {
  const server = createServer(tls, ({ url }, answer) => {
    if (url !== '/never') answer.end(answers[url]?.() ?? 'ok');
  });
  server.listen(0, '127.0.0.1', () => process.send(server.address().port));
});
process.once('disconnect', () => process.exit());
