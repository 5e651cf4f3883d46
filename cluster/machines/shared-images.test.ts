import { readdirSync, utimesSync } from 'node:fs';
import t from 'tap';
import { linkFileOf } from '../state/config/machine-table.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { layoutOf } from '../state/layout/layout.ts';
import type { Host } from './admission.ts';
import { ImageFetcher, archivesOf, forgetArchives, shareArchive } from './shared-images.ts';

void t.test('an archive is deleted once each of its names was loaded again or removed', async (t) => {
  const dataDir = t.testdir({ 'app.tar': '' });
  const layout = layoutOf({ ...parseClusterConfig('', 'c'), dataDir });
  for (const tag of ['app:1', 'app:2']) await shareArchive(layout, `${dataDir}/app.tar`, [tag, 'app:latest']);
  t.equal(archivesOf(layout).length, 2);
  const before = archivesOf(layout);
  forgetArchives(layout, ['app:1'], 0);
  t.strictSame(archivesOf(layout), before, 'an older archive of another machine replaces nothing');
  forgetArchives(layout, ['app:1']);
  t.strictSame(
    archivesOf(layout).map(({ names }) => names),
    [['app:2', 'app:latest']],
  );
  t.equal(readdirSync(linkFileOf(dataDir, 'images')).length, 2);
});

void t.test('a machine that announced a new archive is asked again if its list did not arrive', async (t) => {
  const layout = layoutOf({ ...parseClusterConfig('', 'c'), dataDir: t.testdir() });
  const other = { name: 'b', key: 'b', replicas: [], nodes: [], isLearner: false, isFirst: false };
  let calls = 0;
  const call = () => (++calls === 2 ? Promise.reject(new Error('no answer in time')) : Promise.resolve([]));
  const link = { table: { machines: [other], own: 'a' }, isUp: () => true, call };
  const fetcher = new ImageFetcher({ link, layout: () => layout } as unknown as Host);
  await fetcher.follow();
  await t.rejects(fetcher.fetchFrom(other), /no answer in time/);
  await fetcher.follow();
  await fetcher.follow();
  t.equal(calls, 3);
});

void t.test('after the loss of a machine, the others are asked again', async (t) => {
  const layout = layoutOf({ ...parseClusterConfig('', 'c'), dataDir: t.testdir() });
  const asked: string[] = [];
  const up = new Set(['b', 'c']);
  const call = async ({ key }: { key: string }) => (asked.push(key), []);
  const isUp = ({ key }: { key: string }) => up.has(key);
  const link = { table: { machines: [{ key: 'b' }, { key: 'c' }], own: 'a' }, isUp, call };
  const fetcher = new ImageFetcher({ link, layout: () => layout } as unknown as Host);
  for (let round = 0; round < 2; round++) await fetcher.follow();
  up.delete('c');
  for (let round = 0; round < 2; round++) await fetcher.follow();
  t.strictSame(asked, ['b', 'c', 'b']);
});

void t.test('a machine that cannot list its archives does not block those of other machines', async (t) => {
  const layout = layoutOf({ ...parseClusterConfig('', 'c'), dataDir: t.testdir() });
  const asked = new Set<string>();
  const call = ({ key }: { key: string }) => {
    asked.add(key);
    return key === 'b' ? Promise.reject(new Error('a record is damaged')) : Promise.resolve([]);
  };
  const link = { table: { machines: [{ key: 'b' }, { key: 'c' }], own: 'a' }, isUp: () => true, call };
  const fetcher = new ImageFetcher({ link, layout: () => layout } as unknown as Host);
  for (let round = 0; round < 2; round++) await t.rejects(fetcher.follow(), /damaged/);
  t.strictSame([...asked], ['b', 'c']);
});

void t.test('an archive without a record is deleted: at once after an error, and later after a kill', async (t) => {
  const images = { 'killed.tar': '', 'copying.tar': '', 'kept.tar': '', 'kept.json': '{' };
  const dataDir = t.testdir({ 'app.tar': '', link: { images } });
  const layout = layoutOf({ ...parseClusterConfig('', 'c'), dataDir });
  for (const name of ['killed', 'kept']) utimesSync(linkFileOf(dataDir, `images/${name}.tar`), 0, 0);
  await t.rejects(shareArchive(layout, `${dataDir}/app.tar`, ['app:1']), /kept\.json is damaged/);
  t.strictSame(readdirSync(linkFileOf(dataDir, 'images')).sort(), ['copying.tar', 'kept.json', 'kept.tar']);
});
