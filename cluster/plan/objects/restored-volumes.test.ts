import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import t from 'tap';
import type { PersistentVolume } from '../../../api/types/core-v1.ts';
import { provisionedBy } from '../../../api/volumes/binding.ts';
import { localProvisioner, volumesIdAnnotation } from '../../../api/volumes/local-volumes.ts';
import { seededRandom } from '../../../base/random.ts';
import { LocalVolumes } from '../../../node/kubelet/volumes/local-volumes.ts';
import { ApiError, type KubeClient } from '../../../client/types.ts';
import { copyAsRoot } from '../../../node/namespaces/container-files.ts';
import { layoutOn } from '../../members/testing/fake-machines.ts';
import { copyRestoredVolumes, noteVolumeFolders } from './restored-volumes.ts';

const ignore = () => {};

/** A cluster with one volume. `volume` stands for its store, and so for its backups. */
class OneVolumeCluster {
  volume;
  readonly layout;
  readonly folder;

  constructor(dataDir: string, volume: PersistentVolume) {
    const layout = layoutOn('a', 'A', dataDir);
    this.layout = { ...layout, config: { ...layout.config, machines: undefined } };
    this.folder = `${layout.volumesDir}/pvc-1`;
    this.volume = structuredClone(volume);
  }

  get data() {
    return existsSync(this.folder) ? readFileSync(`${this.folder}/file`, 'utf8') : undefined;
  }

  async up(mayBeEmpty = false) {
    const list = async () => ({ items: [this.volume] });
    const patch = async (_name: string, _type: string, { metadata }: PersistentVolume) =>
      Object.assign(this.volume.metadata!.annotations!, metadata!.annotations);
    const client = { resource: () => ({ list, patch }) } as unknown as KubeClient;
    await copyRestoredVolumes(client, this.layout, ignore, ignore, mayBeEmpty);
    await noteVolumeFolders(client, this.layout);
  }
}

async function firstCluster(dataDir: string) {
  const volumes = await LocalVolumes.open(dataDir, `${dataDir}/node-volumes`);
  const annotations = { [provisionedBy]: localProvisioner, [volumesIdAnnotation]: volumes.id! };
  const volume = { metadata: { name: 'pvc-1', annotations }, spec: { hostPath: { path: `${volumes.folder}/pvc-1` } } };
  writeFileSync(`${await volumes.folderOf(volume)}/file`, 'first');
  return new OneVolumeCluster(dataDir, volume);
}

void t.test('after any copies and restores, a new cluster has the data of the cluster that it came from', async (t) => {
  const root = t.testdir();
  for (let seed = 1; seed <= 10; seed++) {
    const random = seededRandom(seed);
    mkdirSync(`${root}/${seed}`);
    const clusters = [await firstCluster(`${root}/${seed}/0`)];
    for (let step = 1; step <= 6; step++) {
      const source = clusters[random.below(clusters.length)]!;
      const next = new OneVolumeCluster(`${root}/${seed}/${step}`, source.volume);
      if (random.next() < 0.5) cpSync(source.layout.dataDir, next.layout.dataDir, { recursive: true });
      await next.up();
      t.equal(next.data, source.data, `seed ${seed}, step ${step}`);
      writeFileSync(`${next.folder}/file`, `step ${step}`);
      if (random.next() < 0.7) clusters.push(next);
      else {
        rmSync(next.folder, { recursive: true });
        next.volume = structuredClone(source.volume);
        await next.up();
        t.equal(next.data, undefined, 'a backup does not bring back a deleted volume with another cluster’s data');
      }
    }
  }
});

void t.test("a volume whose files are gone is empty only in a cluster from a test's snapshot", async (t) => {
  const root = t.testdir();
  const first = await firstCluster(`${root}/first`);
  rmSync(first.layout.dataDir, { recursive: true });
  for (const mayBeEmpty of [false, true]) {
    const next = new OneVolumeCluster(`${root}/${mayBeEmpty}`, first.volume);
    await next.up(mayBeEmpty);
    t.equal(existsSync(next.folder), mayBeEmpty);
  }
});

void t.test('a failed copy is reported in one line and leaves nothing', async (t) => {
  const root = t.testdir({ from: { here: '' } });
  await t.rejects(copyAsRoot(`${root}/from`, ['here', 'gone', 'also-gone'], `${root}/to`), {
    message: /^cannot copy .*from to .*to: cp: .*gone.*\n +Remove the cause/,
  });
  t.strictSame(readdirSync(root), ['from']);
});

void t.test('a restored cluster does not copy the volumes of machines that have joined it', async (t) => {
  const root = t.testdir({ a: {}, b: { 'node-volumes': { 'pvc-1': {} } } });
  const volume = {
    metadata: { name: 'pvc-1', annotations: { [provisionedBy]: localProvisioner } },
    spec: { hostPath: { path: `${root}/b/node-volumes/pvc-1` } },
  };
  const client = { resource: () => ({ list: async () => ({ items: [volume] }) }) } as unknown as KubeClient;
  const layout = layoutOn('a', 'A -b', `${root}/a`);
  await copyRestoredVolumes(client, layout, ignore, ignore);
  t.notOk(existsSync(layout.volumesDir));
});

void t.test('copyRestoredVolumes lists the volumes again if the API server is unavailable', async (t) => {
  let lists = 0;
  const list = async () => {
    if (++lists === 1) throw new ApiError(503, 'ServiceUnavailable', 'not ready');
    return { items: [] };
  };
  const client = { resource: () => ({ list }) } as unknown as KubeClient;
  const layout = layoutOn('a', 'A', t.testdir());
  await copyRestoredVolumes(client, { ...layout, config: { ...layout.config, machines: undefined } }, ignore, ignore);
  t.equal(lists, 2);
});
