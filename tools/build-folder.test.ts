import { spawnSync } from 'node:child_process';
import { readFileSync, readdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
// @ts-expect-error the build's scripts have no types
import { filesIn, replaceFiles, withBuildLock } from './build-folder.mjs';

void t.test('replaceFiles writes the new files, and deletes all others except those it is told to keep', async (t) => {
  const folder = t.testdir({
    'main.cjs': 'old',
    'main.cjs.123': 'interrupted',
    page: { 'main.js': 'old', 'chunk-OLD.js': 'old' },
    'page.123': { 'main.js': 'interrupted' },
    'tests-5': { 'a.js': 'kept' },
  });
  const files = ['main.cjs', 'page/main.js', 'native/a/b.node'].map((name) => ({
    path: join(folder, name),
    contents: 'new',
  }));
  replaceFiles(folder, files, (name: string) => name.startsWith('tests-'));
  const found = filesIn(folder).map((path: string) => `${relative(folder, path)} ${readFileSync(path, 'utf8')}`);
  t.strictSame(found.sort(), ['main.cjs new', 'native/a/b.node new', 'page/main.js new', 'tests-5/a.js kept']);
});

void t.test('builds run one at a time, even after one has failed', async (t) => {
  const folder = t.testdir();
  const steps: string[] = [];
  const build = async (): Promise<void> => {
    steps.push('begin');
    await sleep(150);
    steps.push('end');
    throw new Error('syntax error');
  };
  await Promise.allSettled([withBuildLock(folder, build), withBuildLock(folder, build)]);
  t.strictSame(steps, ['begin', 'end', 'begin', 'end']);
  t.strictSame(readdirSync(folder), []);
});

void t.test('the lock of a dead process, or a lock that is not renewed, is taken over', async (t) => {
  const folder = t.testdir();
  const lock = join(folder, 'build.lock');
  writeFileSync(lock, String(spawnSync('true').pid));
  t.equal(await withBuildLock(folder, () => 'built'), 'built');
  writeFileSync(lock, String(process.pid));
  utimesSync(lock, 1, 1);
  t.equal(await withBuildLock(folder, () => 'built'), 'built');
});
