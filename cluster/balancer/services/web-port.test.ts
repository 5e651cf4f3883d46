import t from 'tap';
import { webPortOf } from './web-port.ts';

void t.test('the main web port comes before other HTTP ports, in any order', (t) => {
  const metrics = { name: 'http-metrics', port: 9402 };
  const other = { name: 'sql', port: 5432 };
  for (const main of [
    { name: 'http', port: 8080 },
    { name: 'web', port: 9090 },
    { name: 'http-ui', port: 80 },
  ])
    for (const ports of [
      [metrics, other, main],
      [main, metrics],
    ])
      t.equal(webPortOf({ spec: { ports } }), main);
  t.equal(webPortOf({ spec: { ports: [other, metrics] } }), metrics);
  const first = { name: 'http-web', port: 9090 };
  t.equal(webPortOf({ spec: { ports: [first, { name: 'reloader', port: 8080, appProtocol: 'http' }] } }), first);
  t.end();
});
