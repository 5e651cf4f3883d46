import t from 'tap';
import { FieldTable } from './field-table.ts';
import { HpackDecoder, type HeaderField } from './hpack.ts';

const request = (path: string, token = 'abc'): HeaderField[] => [
  [':method', 'PATCH'],
  [':authority', '127.0.0.1:6443'],
  [':path', path],
  ['user-agent', 'kuorum/0.1'],
  ['authorization', `Bearer ${token}`],
  ['x-seen', path],
];

void t.test('encoded fields decode unchanged, even after the table is full', async (t) => {
  const table = new FieldTable();
  const decoder = new HpackDecoder(64 * 1024);
  const sizes: number[] = [];
  for (let i = 0; i < 200; i++) {
    // use a new token for every second request, so that the table fills up
    const fields = request(`/api/${i}`, `${'x'.repeat(30)}${Math.floor(i / 2)}`);
    const block = table.encode(fields, true);
    t.strictSame(decoder.decode(block), fields.flat());
    sizes.push(block.length);
  }
  t.ok(sizes[1]! < sizes[0]! / 2, 'the second request does not resend the fields of the first', { sizes });
});

void t.test('a peer without a dynamic HPACK table gets every field in full', async (t) => {
  const table = new FieldTable();
  const first = table.encode(request('/a'), false);
  t.strictSame(table.encode(request('/a'), false), first);
  t.strictSame(new HpackDecoder(64 * 1024).decode(first), request('/a').flat());
});
