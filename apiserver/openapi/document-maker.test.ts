import t from 'tap';
import { documentV3 } from './documents.ts';
import { cronTabs, entriesOf } from '../testing/custom-definitions.ts';
import { DocumentMaker, type DescribedResource } from './document-maker.ts';

const { discovered } = entriesOf(cronTabs());
const info = discovered[0]!;
const { schema, ...custom } = info.custom!;
const text = (body: Uint8Array | undefined): string => Buffer.from(body ?? []).toString();
const described = (hash: string): readonly DescribedResource[] => [
  { info: { ...info, custom: { ...custom, schema: undefined } }, schema: hash },
];

void t.test('DocumentMaker asks for each schema once, and builds the same document as documentV3', (t) => {
  const maker = new DocumentMaker();
  t.strictSame(maker.run({ form: 'v3', resources: described('a') }), { missing: ['a'] });
  maker.run({ keep: 'a', json: JSON.stringify(schema) });
  for (const _ of [1, 2]) {
    t.equal(text(maker.run({ form: 'v3', resources: described('a') }).body), JSON.stringify(documentV3(discovered)));
  }
  t.end();
});

void t.test('unused schemas are evicted, the oldest first', (t) => {
  const json = JSON.stringify(schema);
  const maker = new DocumentMaker(2 * json.length);
  const isKept = (hash: string): boolean => maker.run({ form: 'v3', resources: described(hash) }).body !== undefined;
  for (const keep of ['a', 'b', 'c']) maker.run({ keep, json });
  t.ok(isKept('c'));
  t.notOk(isKept('a'));
  t.ok(isKept('b'));
  t.end();
});
