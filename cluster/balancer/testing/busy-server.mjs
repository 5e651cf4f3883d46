// An HTTPS server that can be too busy to answer: /compute computes until the file exists that the process was given as
// its argument. It gets its certificate from the process that forked it, and tells it its port.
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
