import t from 'tap';
import { ApiError } from '../../../client/types.ts';
import { unlessRefused, untilAnswered } from './first-objects.ts';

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

void t.test('a write that an alarm of the store refuses gives a warning at once', async (t) => {
  const said: string[] = [];
  for (const cause of ['corrupt cluster', 'mvcc: database space exceeded']) {
    const step = () => Promise.reject(new ApiError(500, '', `etcdserver: ${cause}`));
    await unlessRefused('write it', step, (line) => void said.push(line));
  }
  t.match(said, [
    /^Warning: cannot write it: the replicas have different data/,
    /^Warning: cannot write it: the store has reached its quota/,
  ]);
});

void t.test('an object that cannot be decrypted gives a warning at once', async (t) => {
  const said: string[] = [];
  const step = () => Promise.reject(new ApiError(500, '', 'unable to transform key "/registry/a": no matching key'));
  await unlessRefused('read it', step, (line) => void said.push(line));
  t.match(said, [/^Warning: cannot read it: unable to transform/]);
});
