import t from 'tap';
import { expected } from './testing/expected-answers.ts';
import { play, namespacesMissing as skip } from './testing/play-in-namespaces.ts';

void t.test('connections to Services reach their endpoints', { skip, timeout: 300_000 }, async (t) => {
  const seen = (await play('play.ts')) as Record<string, Record<string, string>>;
  for (const [family, wanted] of Object.entries(expected)) {
    for (const [name, answer] of Object.entries(wanted)) t.equal(seen[family]?.[name], answer, `${family}: ${name}`);
  }
});
