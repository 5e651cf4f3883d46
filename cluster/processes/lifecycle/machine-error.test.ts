import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { UserError } from '../../../base/user-error.ts';
import { readableErrorText, machineErrorText } from './machine-error.ts';

const dir = mkdtempSync(join(tmpdir(), 'kuorum-machine-'));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));

function thrown(action: () => unknown): unknown {
  try {
    action();
  } catch (error) {
    return error;
  }
  throw new Error('nothing was thrown');
}

void t.test('machineErrorText names the path, the cause and the next step', (t) => {
  const file = join(dir, 'file');
  writeFileSync(file, '');
  t.equal(
    machineErrorText(thrown(() => mkdirSync(join(file, 'below'), { recursive: true }))),
    `${join(file, 'below')}: part of this path is a file, but must be a folder. Move that file away, or use another folder`,
  );
  t.match(machineErrorText(thrown(() => readFileSync(dir))), /must be a folder|this is a folder, but must be a file/);
  const full = Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC', syscall: 'write' });
  t.match(machineErrorText(new Error('saving failed', { cause: full })), /^the disk is full\. Free space/);
  t.end();
});

void t.test('machineErrorText explains how to build a native module that does not load', (t) => {
  const missing = new Error(
    'No native build was found for platform=linux arch=ppc64\n    loaded from: /x/node_modules/classic-level\n',
  );
  t.match(machineErrorText(missing), /^classic-level has no build that runs with Node\.js .*npm ci && npm rebuild/);
  const absent = Object.assign(new Error("Cannot find module 'bcrypt'"), { code: 'MODULE_NOT_FOUND' });
  t.match(machineErrorText(absent), /^the package bcrypt is missing/);
  t.end();
});

void t.test('readableErrorText explains system errors inside a message', (t) => {
  const text = (message: string): string => readableErrorText(new UserError(message));
  t.equal(
    text("--to /x/file: EEXIST: file already exists, mkdir '/x/file'"),
    '--to /x/file: this is a file, but must be a folder (EEXIST). Move that file away, or use another folder',
  );
  t.match(text("ENOTDIR: not a directory, mkdir 'file/store'"), /^file\/store: part of this path is a file/);
  t.match(
    text('--config-file d: EISDIR: illegal operation on a directory, read'),
    /^--config-file d: this is a folder/,
  );
  t.equal(text('connect ECONNREFUSED 127.0.0.1:1'), 'connect ECONNREFUSED 127.0.0.1:1');
  t.end();
});

void t.test('readableErrorText keeps the stack trace of internal errors', (t) => {
  t.match(readableErrorText(new TypeError('x is undefined')), /TypeError: x is undefined\n +at /);
  t.end();
});
