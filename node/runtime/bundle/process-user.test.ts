import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import { supplementalGroupsPolicy } from '../../cri/types.ts';
import { processUser } from './process-user.ts';

const files = {
  passwd: 'root:x:0:0::/:/bin/sh\napp:x:100:101::/:\n12:x:7:8::/:\n',
  group: 'root:x:0:\nstaff:x:50:app,other\nwheel:x:60:root\n',
};

void t.test('the user and groups come from the pod, or else from the image', (t) => {
  const cases: [string, Parameters<typeof processUser>[0], string, object][] = [
    ['no user is specified', {}, '', { uid: 0, gid: 0, additionalGids: [0, 60] }],
    ['the image names a user', {}, 'app', { uid: 100, gid: 101, additionalGids: [101, 50] }],
    ['the image names a user and a group', {}, 'app:staff', { uid: 100, gid: 50, additionalGids: [50] }],
    ['an unknown UID and GID', {}, '4000:4001', { uid: 4000, gid: 4001, additionalGids: [4001] }],
    [
      'the pod’s user overrides the image’s',
      { runAsUser: { value: 100 } },
      '0',
      { uid: 100, gid: 101, additionalGids: [101, 50] },
    ],
    ['the pod sets only the group', { runAsGroup: { value: 9 } }, 'app', { uid: 100, gid: 9, additionalGids: [9, 50] }],
    [
      'the Strict policy omits the image’s supplemental groups',
      { supplementalGroups: [5, 6], supplementalGroupsPolicy: supplementalGroupsPolicy['Strict'] },
      'app',
      { uid: 100, gid: 101, additionalGids: [101, 5, 6] },
    ],
  ];
  for (const [name, wanted, imageUser, user] of cases) t.strictSame(processUser(wanted, imageUser, files), user, name);
  t.throws(() => processUser({}, 'ghost', files), { message: 'the image has no user "ghost"' });
  t.throws(() => processUser({}, 'app:ghosts', files), { message: 'the image has no group "ghosts"' });
  t.throws(() => processUser({}, '99999999999', files), { message: /out of range/ });
  t.end();
});

void t.test('/etc/passwd and /etc/group cannot override a numeric user or group', (t) => {
  const random = seededRandom(1);
  const number = (): string => ['0', '1', '01', '1000'][random.below(4)]!;
  const table = (): string => Array.from({ length: 4 }, () => `${number()}:x:${number()}:${number()}`).join('\n');
  for (let round = 0; round < 100; round++) {
    const tables = { passwd: table(), group: table() };
    const uid = number();
    const gid = number();
    t.hasStrict(processUser({}, `${uid}:${gid}`, tables), { uid: Number(uid), gid: Number(gid) });
    t.equal(processUser({ runAsUser: { value: Number(uid) } }, number(), tables).uid, Number(uid));
  }
  t.end();
});
