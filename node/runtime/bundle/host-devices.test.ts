import t from 'tap';
import { containerDevices } from './host-devices.ts';

const asked = [{ hostPath: '/dev/null', containerPath: '/dev/own', permissions: 'r' }];

void t.test('a container gets the host devices that it requests', { skip: process.platform !== 'linux' }, async (t) => {
  const own = await containerDevices(asked, false);
  t.strictSame(
    own.devices.map(({ path }) => path),
    ['/dev/own'],
  );
  t.strictSame(own.rules, [
    { allow: false, access: 'rwm' },
    { allow: true, type: 'c', major: 1, minor: 3, access: 'r' },
  ]);
  const privileged = await containerDevices(asked, true);
  const paths = privileged.devices.map(({ path }) => path);
  t.ok(paths.includes('/dev/own') && paths.includes('/dev/null'), 'a privileged container also gets host devices');
  t.strictSame(privileged.rules, [{ allow: true, access: 'rwm' }]);
});
