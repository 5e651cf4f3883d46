import t from 'tap';
import { otherVersion } from './other-version.ts';

void t.test('otherVersion forwards the error message if the other Kuorum version fails to build', async (t) => {
  const folder = t.testdir({ bin: { 'kuorum.cjs': "console.error('Run `npm ci`'); process.exit(1);" } });
  await t.rejects(otherVersion(folder, 'unused'), { message: /^--mix-with \S+: Run `npm ci`$/ });
});
