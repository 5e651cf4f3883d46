import t from 'tap';
import { jsonParts, partBytes } from './json-parts.ts';

void t.test('the concatenated parts of jsonParts are the JSON of all items', async (test) => {
  const texts = ['', 'é', '日本', '\ud83d\ude00', 'x'.repeat(1000), 'é'.repeat(partBytes), 'end'];
  const items = Array.from({ length: 500 }, (_, i) => `${i} ${texts[i % texts.length]}`);
  for (const count of [0, 1, 2, 500]) {
    const some = items.slice(0, count);
    const parts: Buffer[] = await Array.fromAsync(jsonParts(some, (item) => JSON.stringify(item)));
    test.equal(`[${Buffer.concat(parts).toString()}]`, JSON.stringify(some), `${count} items`);
    test.equal(parts.length > 1, count === 500);
  }
});
