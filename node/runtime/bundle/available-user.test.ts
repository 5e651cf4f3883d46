import t from 'tap';
import { availableUser } from './available-user.ts';

void t.test('availableUser refuses an unmapped ID, but falls back to root if only root is mapped', (t) => {
  const all = [{ first: 0, count: 65_537 }];
  const rootOnly = [{ first: 0, count: 1 }];
  const user = { uid: 100, gid: 101, additionalGids: [101, 70_000] };
  t.strictSame(availableUser(user, all, all), { user: { ...user, additionalGids: [101] }, isReplaced: false });
  t.strictSame(availableUser(user, rootOnly, rootOnly), {
    user: { uid: 0, gid: 0, additionalGids: [] },
    isReplaced: true,
  });
  t.strictSame(availableUser({ uid: 0, gid: 0 }, rootOnly, rootOnly).isReplaced, false);
  t.throws(() => availableUser({ uid: 70_000, gid: 0 }, all, all), { message: /^user 70000 does not exist here/ });
  t.throws(() => availableUser({ uid: 0, gid: 70_000 }, all, all), { message: /^group 70000 does not exist here/ });
  t.end();
});
