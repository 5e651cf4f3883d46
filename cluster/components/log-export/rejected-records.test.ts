import t from 'tap';
import { wrongTypeFaults } from '../../../testing/wrong-types.ts';
import { rejectedIn } from './encode-logs.ts';

void t.test('rejectedIn counts no records for an answer with a wrong type', async (t) => {
  const use = (answer: unknown) => {
    const rejected = rejectedIn(Buffer.from(JSON.stringify(answer)), 'application/json');
    if (rejected.records === 0) throw new Error('none rejected');
    return rejected;
  };
  const valid = { partialSuccess: { rejectedLogRecords: '2', errorMessage: 'too old' } };
  t.strictSame(await wrongTypeFaults(valid, use, { quantities: ['rejectedLogRecords'] }), []);
});
