import t from 'tap';
import { ApiError } from '../../../client/types.ts';
import { untilAnswered } from './first-objects.ts';

void t.test('a step is repeated while the API server does not answer', async (t) => {
  const outcomes = [new ApiError(0, '', 'does not answer any more'), new ApiError(503, '', 'no leader'), undefined];
  let tries = 0;
  const step = (): Promise<void> => {
    const error = outcomes[tries++];
    return error === undefined ? Promise.resolve() : Promise.reject(error);
  };
  await untilAnswered(step);
  t.equal(tries, 3);
  const refused = new ApiError(403, 'Forbidden', 'no');
  await t.rejects(
    untilAnswered(() => Promise.reject(refused)),
    refused,
    'a refusal is not retried',
  );
});
