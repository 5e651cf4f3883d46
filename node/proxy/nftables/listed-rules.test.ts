import t from 'tap';
import { listedRules } from './listed-rules.ts';

const listing = (table: string, elem: readonly string[]): string =>
  JSON.stringify({
    nftables: [
      { metainfo: { version: '1.0' } },
      { table: { family: 'ip', name: table } },
      { rule: { family: 'ip', table, chain: 'services', expr: [{ drop: null }] } },
      { rule: { family: 'ip', table, chain: 'services', expr: [{ accept: null }] } },
      { map: { family: 'ip', table, name: 'service-ips', elem } },
      { set: { family: 'ip', table, name: 'hairpins' } },
    ],
  });

void t.test('listedRules ignores the order of set elements, and the suffix -a or -b of the table name', (t) => {
  const rules = listedRules(listing('kuorum-proxy-a', ['x', 'y']));
  t.strictSame(rules, {
    'ip kuorum-proxy chain services': ['[{"drop":null}]', '[{"accept":null}]'],
    'ip kuorum-proxy set service-ips': ['"x"', '"y"'],
    'ip kuorum-proxy set hairpins': [],
  });
  t.strictSame(listedRules(listing('kuorum-proxy-b', ['y', 'x'])), rules);
  t.strictNotSame(listedRules(listing('kuorum-proxy-b', ['y'])), rules);
  t.end();
});
