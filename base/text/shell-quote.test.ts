import { execFileSync } from 'node:child_process';
import t from 'tap';
import { shellQuote } from './shell-quote.ts';

void t.test('shellQuote: a shell reads back the same string', (t) => {
  for (const text of ['/a/b.c', '/my files/k', 'it\'s $HOME `x` \\ "y"', '', 'a\nb', '~/x', '*'])
    t.equal(execFileSync('sh', ['-c', `printf %s ${shellQuote(text)}`], { encoding: 'utf8' }), text);
  t.equal(shellQuote('/a/b.c'), '/a/b.c');
  t.end();
});
