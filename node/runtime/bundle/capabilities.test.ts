import t from 'tap';
import { capabilitiesFor, capabilitiesIn } from './capabilities.ts';

const available = capabilitiesIn('1ffffffffff');
const given = (add: string[], drop: string[], more = {}): string =>
  capabilitiesFor({ add, drop, isPrivileged: false, available, ...more })
    .map((name) => name.slice('CAP_'.length))
    .join(' ');
const ordinary =
  'CHOWN DAC_OVERRIDE FOWNER FSETID KILL SETGID SETUID SETPCAP NET_BIND_SERVICE NET_RAW SYS_CHROOT MKNOD AUDIT_WRITE SETFCAP';

void t.test('capabilities are the defaults, plus those added, minus those dropped', (t) => {
  t.equal(available.length, 41);
  t.equal(given([], []), ordinary);
  t.equal(given(['NET_ADMIN'], ['all']), 'NET_ADMIN');
  t.equal(given(['cap_sys_time'], ['NET_RAW', 'MKNOD']).includes('SYS_TIME'), true);
  t.notMatch(given([], ['NET_RAW']), 'NET_RAW');
  t.equal(given(['ALL'], ['SYS_ADMIN']).split(' ').length, 40);
  t.equal(given([], [], { isPrivileged: true }).split(' ').length, 41);
  t.equal(
    given(['SYS_ADMIN'], ['ALL'], { available: ['CAP_CHOWN'] }),
    '',
    'a capability that the runtime lacks is not granted',
  );
  t.throws(() => given(['FLY'], []), { message: 'unknown capability "CAP_FLY"' });
  t.end();
});
