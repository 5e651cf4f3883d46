import { promises } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import t from 'tap';
import { undeclaredIn } from './images/undeclared-folders.ts';
import { mountMemory, unmountBelow } from './kubelet/volumes/memory-volume.ts';
import { SupervisedProcess } from './runtime/container/supervised-process.ts';

void t.test('a file that cannot be read does not count as missing', async (t) => {
  const folder = `${t.testdir()}/absent`;
  const reads = t.capture(promises, 'readFile', () => Promise.reject(Object.assign(new Error('EIO'), { code: 'EIO' })));
  syncBuiltinESMExports();
  t.teardown(() => {
    reads.restore();
    syncBuiltinESMExports();
  });
  await t.rejects(undeclaredIn(folder), { code: 'EIO' }, 'the undeclared folders of a layer');
  await t.rejects(mountMemory(folder, 4096), { code: 'EIO' }, 'the mount table, before a mount');
  await t.rejects(unmountBelow(folder), { code: 'EIO' }, 'the mount table, before a removal');
  await t.rejects(SupervisedProcess.resume({ folder } as never), { code: 'EIO' }, 'the PID of a container');
});
