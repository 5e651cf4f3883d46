import t from 'tap';
import { wasInScope } from './deleted-pods.ts';

void t.test('wasInScope reads the name in a field selector as the API server does', (t) => {
  for (const fieldSelector of ['metadata.name=a', 'metadata.name==a', 'spec.nodeName=n,metadata.name=a']) {
    t.strictSame(
      ['a', 'b'].map((name) => wasInScope({ name }, { fieldSelector })),
      [true, false],
      fieldSelector,
    );
  }
  t.end();
});
