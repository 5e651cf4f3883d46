import { existsSync, globSync, readFileSync, readdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import { temporaryFolder } from '../../../testing/temporary-folder.ts';
import { Containers } from '../../runtime/container/containers.ts';
import { ociMissing } from '../../runtime/testing/busybox.ts';
import { startOciNode } from '../testing/oci-node.ts';
import { hasOwnNetwork, inOwnNetwork } from '../testing/own-network.ts';

const image = 'kuorum.test/busybox:1';
const options = { skip: ociMissing(), timeout: 300_000 };
t.setTimeout(300_000); // only catches a hang; busy machines are slow

if (!hasOwnNetwork) void t.test('subPaths of real containers', options, inOwnNetwork);
else {
  void t.test('a subPath that becomes a symlink after its check stays in the volume', options, async (t) => {
    const node = await startOciNode(t);
    await node.load(image);
    const outside = temporaryFolder(t);
    writeFileSync(join(outside, 'file'), 'outside');
    const volume = () => globSync(`${node.dataDir}/pods/*/volumes/d`)[0]!;
    const create = Reflect.get(Containers.prototype, 'create') as (...args: unknown[]) => unknown;
    t.capture(Containers.prototype, 'create', function (this: unknown, ...args: unknown[]) {
      for (const name of ['folder', 'file'].filter((each) => existsSync(join(volume(), each)))) {
        renameSync(join(volume(), name), join(volume(), `${name}.moved`));
        symlinkSync(name === 'file' ? join(outside, 'file') : outside, join(volume(), name));
      }
      return create.apply(this, args);
    } as never);
    const whole = [{ name: 'd', mountPath: '/d' }];
    const parts = ['folder', 'file'].map((subPath) => ({ name: 'd', mountPath: `/${subPath}`, subPath }));
    node.create('p', {
      restartPolicy: 'Never',
      initContainers: [{ name: 'i', image, command: ['sh', '-c', 'echo inside >/d/file'], volumeMounts: whole }],
      containers: [{ name: 'c', image, command: ['sh', '-c', 'cat /file; touch /folder/new'], volumeMounts: parts }],
      volumes: [{ name: 'd', emptyDir: {} }],
    });
    await eventually('the pod ends', () => /Succeeded|Failed/.test(node.phase('p') ?? ''));
    t.equal(node.phase('p'), 'Succeeded');
    t.match(await node.logOf('p'), / F inside$/m);
    t.strictSame(readdirSync(outside), ['file']);
    t.notMatch(readFileSync('/proc/self/mounts', 'utf8'), /sub-paths/, 'no pin is left');
  });
}
