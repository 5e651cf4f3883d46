import t from 'tap';
import { selectorText } from './cell-text.ts';

void t.test('selectorText formats a selector like FormatLabelSelector of Kubernetes', (t) => {
  const withOperator = (operator: string) =>
    selectorText({ matchLabels: { b: '1' }, matchExpressions: [{ key: 'a', operator, values: ['y', 'x'] }] });
  t.equal(withOperator('In'), 'a in (x,y),b=1');
  t.equal(withOperator('Near'), '<error>');
  t.equal(selectorText({}), '<none>');
  t.end();
});
