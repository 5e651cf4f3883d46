import t from 'tap';
import { requestSelectors, reviewSelectors } from './selectors.ts';

void t.test('webhooks get the selectors of a request as requirements', async (t) => {
  const review = reviewSelectors({ fieldSelector: 'a=1\\,2,b!=3', labelSelector: 'c in (x,y),!d,e>1' });
  t.strictSame(review, {
    fieldSelector: {
      requirements: [
        { key: 'a', operator: 'In', values: ['1,2'] },
        { key: 'b', operator: 'NotIn', values: ['3'] },
      ],
    },
    labelSelector: {
      requirements: [
        { key: 'c', operator: 'In', values: ['x', 'y'] },
        { key: 'd', operator: 'DoesNotExist' },
      ],
    },
  });
  t.strictSame(reviewSelectors(requestSelectors(review)), review, 'requirements round-trip unchanged');
  t.strictSame(reviewSelectors({ fieldSelector: 'broken', labelSelector: '((' }), {});
});

void t.test('the key or value of a requirement cannot inject extra terms into the field selector', async (t) => {
  const requirements = [
    { key: 'spec.nodeName=one,a', operator: 'In', values: ['1'] },
    { key: 'b', operator: 'In', values: ['1,spec.nodeName=one'] },
  ];
  t.equal(requestSelectors({ fieldSelector: { requirements } }).fieldSelector, 'b=1\\,spec.nodeName\\=one');
});
