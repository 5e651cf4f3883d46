import t from 'tap';
import { closest, didYouMean } from './suggest.ts';

void t.test('closest corrects typos of a few letters, and suggests nothing for an unrelated word', (t) => {
  const known = ['replicas', 'port', 'data-dir', 'listen-client-urls'];
  t.equal(closest('repilcas', known), 'replicas');
  t.equal(closest('Replica', known), 'replicas');
  t.equal(closest('datadir', known), 'data-dir');
  t.equal(closest('lsten-client-url', known), 'listen-client-urls');
  t.equal(closest('colour', known), undefined);
  t.equal(closest('x'.repeat(1_000_000), known), undefined);
  t.equal(didYouMean('prot', known, '--'), ' (did you mean --port?)');
  t.end();
});
