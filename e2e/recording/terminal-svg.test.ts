import { readFileSync } from 'node:fs';
import t from 'tap';
import { picturedSession } from '../testing/documented-session.ts';
import { coloured, terminalSvg } from './terminal-svg.ts';

void t.test('coloured turns terminal colours into SVG, escapes text, and cuts long lines', (t) => {
  const green = '\u001b[32mok\u001b[39m a<b';
  t.equal(coloured(green, 80), '<tspan class="green">ok</tspan> a&lt;b');
  t.equal(coloured(green, 4), '<tspan class="green">ok</tspan> a');
  t.equal(coloured('\u001b[1;31mx\u001b[0my', 80), '<tspan class="bold red">x</tspan>y');
  t.end();
});

void t.test('terminalSvg scrolls as soon as the screen is full', (t) => {
  const lines = ['a', 'b', 'c'].map((text, i) => ({ atMs: 1000 * (i + 1), text }));
  const svg = terminalSvg(lines, 2, 10);
  t.match(svg, /@keyframes scroll \{ 0% \{ transform: none; \} 33\.33% \{ transform: translateY\(-19px\); \} \}/);
  t.equal(svg.match(/<text /g)?.length, 3);
  t.end();
});

void t.test(
  'docs/pictures/session.svg shows the start of the tutorial (`node e2e/recording/record.ts` generates the file)',
  (t) => {
    const svg = readFileSync('docs/pictures/session.svg', 'utf8');
    const shown = [...svg.matchAll(/<tspan class="green">\$<\/tspan> (.*?)<\/text>/g)].map(([, command]) => command);
    const commands = picturedSession().map(({ command }) => coloured(command, 102));
    t.strictSame(shown, commands);
    t.end();
  },
);
