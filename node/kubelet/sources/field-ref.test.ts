import t from 'tap';
import { fieldValue } from './field-ref.ts';

void t.test('an absent label is empty, even if all JavaScript objects have a property of that name', async (t) => {
  const pod = { metadata: { labels: { app: 'web' } } };
  const label = (name: string) =>
    fieldValue(`metadata.labels['${name}']`, pod, { name: 'n', ips: [], allocatable: {} }, []);
  t.strictSame(['app', 'tier', 'constructor', 'toString'].map(label), ['web', '', '', '']);
});
