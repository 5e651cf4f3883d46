import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { loadAnnotation, loadIn } from '../pods/simulated-use.ts';
import { loadWarnings, simulationWarnings } from './simulation-warnings.ts';

const withLoad = (text: string) => ({ annotations: { [loadAnnotation]: text } });

void t.test('each word of a load annotation has an effect, or gets a warning', (t) => {
  const random = seededRandom(1);
  const one = (...all: string[]): string => all[random.below(all.length)] ?? '';
  const words = Array.from(
    { length: 300 },
    () =>
      one('cpu', 'memory', 'CPU', 'exit', '') +
      one('=', '=', ':', '==', '') +
      one('2', '300mb', '1Gi', '1GB', '1..2', '-1', '1..'),
  );
  const hasEffect = (word: string): boolean => Object.keys(loadIn(word, 0)).length > 0;
  t.strictSame(
    words.filter((word) => hasEffect(word) === loadWarnings(withLoad(`every=1m ${word}`)).length > 0),
    [],
  );
  t.end();
});

void t.test('a pod gets a warning for a load annotation, and for a setting without a value', (t) => {
  t.match(simulationWarnings(withLoad('cpu=2').annotations, 'at'), [/has no effect on a pod/]);
  t.strictSame(simulationWarnings({ 'kuorum.dev/simulate': 'exit 1' }, 'at'), [
    'at[kuorum.dev/simulate]: invalid value in "exit"',
  ]);
  t.end();
});
