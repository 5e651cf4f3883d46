import { readFileSync } from 'node:fs';
import t from 'tap';
import { measurements, names, readRaw } from './measurements.ts';
import { pages, withFigures } from './pages.ts';

/** Removes the padding that the formatter adds to Markdown tables. */
const unpadded = (text: string) => text.replaceAll(/ +/g, ' ').replaceAll(/-+/g, '-');

void t.test('the figures in the docs match the raw benchmark results', (t) => {
  for (const page of pages) {
    const text = readFileSync(page, 'utf8');
    t.match(text, '<!-- figures: ', `${page} has figures`);
    t.equal(unpadded(text), unpadded(withFigures(text)), `${page} is current`);
  }
  t.end();
});

void t.test('each raw file was produced by the command that measurements.ts now lists', (t) => {
  for (const name of names) t.equal(readRaw(name)?.command, `npm run bench -- ${measurements[name]}`, name);
  t.end();
});
