import {
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import { temporaryFolder } from '../../../testing/temporary-folder.ts';
import { Containers } from '../../runtime/container/containers.ts';
import { ociMissing } from '../../runtime/testing/busybox.ts';
import { startOciNode } from '../testing/oci-node.ts';
import { hasOwnNetwork, inOwnNetwork } from '../testing/own-network.ts';
import { LocalVolumes } from './local-volumes.ts';
import { mountMemory, unmountBelow } from './memory-volume.ts';
import { SubPathPins } from './sub-path-pins.ts';
import { placeSubPath } from './sub-path.ts';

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

  void t.test('a pin is made only of a volume of the kubelet, and never lacks a mount', options, async (t) => {
    const dataDir = temporaryFolder(t);
    const podDir = join(dataDir, 'pods/u');
    await using pins = new SubPathPins(podDir, await LocalVolumes.open(dataDir));
    const isPinned = async (source: object, root: string) => {
      mkdirSync(root, { recursive: true });
      return (await placeSubPath(root, 's', (held) => pins.pathOf({ name: 'v', ...source }, root, held))).includes(
        'sub-paths',
      );
    };
    const provisioned = join(dataDir, 'volumes/pvc-1');
    t.ok(await isPinned({ persistentVolumeClaim: {} }, provisioned));
    t.notOk(await isPinned({ persistentVolumeClaim: {} }, join(dataDir, 'mine/pvc-1')));
    for (const root of [provisioned, join(podDir, 'volumes/other')]) t.notOk(await isPinned({ hostPath: {} }, root));
    const inner = join(podDir, 'volumes/v/s/inner');
    mkdirSync(inner, { recursive: true });
    await mountMemory(inner, 4096);
    t.notOk(await isPinned({ emptyDir: {} }, join(podDir, 'volumes/v')));
    await unmountBelow(inner);
  });
}
