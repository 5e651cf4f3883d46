import t from 'tap';
import { AnswerCache } from './answer-cache.ts';

void t.test('AnswerCache limits its size in bytes, because each DNS cookie makes a new entry', (t) => {
  const cache = new AnswerCache();
  const queries = Array.from({ length: 200 }, (_, i) => Buffer.from(`id${i}`));
  for (const query of queries) cache.keep(query, 1, Buffer.alloc(65_535));
  const kept = queries.filter((query) => cache.find(query, 1) !== undefined);
  t.ok(kept.length > 0 && kept.length < 40, `${kept.length} answers`);
  t.end();
});
