import t from 'tap';
import { ociMissing } from './testing/busybox.ts';
import { inUserNamespace, userNamespaceMissing, usersHere } from './testing/in-user-namespace.ts';
import { testOciRuntime } from './testing/runtime-suite.ts';

const timeout = 600_000;

if (usersHere !== undefined) void t.test(`an OCI runtime with ${usersHere} users`, { timeout }, testOciRuntime);
else {
  const skip = ociMissing() ?? userNamespaceMissing() ?? false;
  void t.test('the runtime works with subordinate ids', { skip, timeout }, (t) => inUserNamespace(t, 131_072));
  void t.test('the runtime works without subordinate ids', { skip, timeout }, (t) => inUserNamespace(t, 1));
}
