import t from 'tap';
import { wrongTypeFaults } from '../testing/wrong-types.ts';
import { apiErrorFrom, isNamespaceTerminating } from './api-errors.ts';

void t.test('apiErrorFrom ignores a Status with a wrong type, and null counts as absent', async (t) => {
  const use = (body: unknown) => {
    const error = apiErrorFrom(403, body, 'GET /');
    if (error.status === undefined) throw new Error('not a Status');
    return [error.code, error.reason, error.message, isNamespaceTerminating(error)];
  };
  const details = { causes: [{ reason: 'NamespaceTerminating' }] };
  t.strictSame(
    await wrongTypeFaults({ kind: 'Status', code: 403, reason: 'Forbidden', message: 'no', details }, use),
    [],
  );
});
