import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { tarEnvironment } from '../../base/system/programs.ts';
import { spawn } from '../../base/system/spawn.ts';
import { asDecompressionError, decompressed } from './decompress.ts';
import { ImageError } from './image-error.ts';
import { LayerEntries, type LayerRules, type LowerLink } from './layer-entries.ts';

const complaintBytesMax = 4096;

/** Unpacking needs GNU tar: BusyBox tar cannot set extended attributes, and BSD tar has different options. */
const hasGnuTar = (): boolean => String(spawnSync('tar', ['--version']).stdout).includes('GNU tar');

function tarError(complaint: string, code: unknown): Error {
  const [first = `tar ended with ${String(code)}`] = complaint.trim().split('\n');
  // if the disk fills up in the middle of a block, tar says "Wrote only …" and gives no reason
  if (/No space left|quota exceeded|Wrote only/.test(complaint)) {
    return Object.assign(new Error(first), { code: 'ENOSPC' });
  }
  const [, path, owner] =
    /^tar: \.(.*): Cannot change ownership to (uid \d+, gid \d+): Invalid argument/m.exec(complaint) ?? [];
  if (owner !== undefined) {
    const advice = 'Give your user more ids in /etc/subuid and /etc/subgid, or build the image with ids below 65536';
    return new ImageError(
      'invalid',
      `${path} in the image belongs to ${owner}, which is outside the range of your subordinate ids. ${advice}`,
    );
  }
  if (hasGnuTar()) return new ImageError('invalid', `cannot unpack the layer: ${first}`);
  return new ImageError(
    'invalid',
    'cannot unpack images without GNU tar. Install the package tar, and put it first in PATH',
  );
}

function startTar(
  folder: string,
  { keepsOwnership, asRoot = (argv) => argv }: LayerRules,
): { stdin: NodeJS.WritableStream; failure: Promise<Error | undefined> } {
  const owner = keepsOwnership ? '--same-owner' : '--no-same-owner';
  const attributes = ['--xattrs', '--xattrs-include=*'];
  const place = ['--no-unquote', '-C', folder, '-f', '-'];
  // without --delay-directory-restore, whose time grows with the square of the number of folders
  const tarArgs = ['-x', '-p', '--numeric-owner', owner, ...attributes, '--warning=no-timestamp', ...place];
  const [program = 'tar', ...args] = asRoot(['tar', ...tarArgs]);
  const tar = spawn(program, args, { stdio: ['pipe', 'ignore', 'pipe'], env: tarEnvironment() });
  let complaint = '';
  tar.stderr.setEncoding('utf8').on('data', (text: string) => {
    if (complaint.length < complaintBytesMax) complaint += text;
  });
  // ignore write errors: tar's exit status and messages report why it stopped reading
  tar.stdin.on('error', () => {});
  tar.on('error', (error) => (complaint ||= error.message));
  const failure = new Promise<Error | undefined>((resolve) => {
    tar.once('close', (code) => resolve(code === 0 && complaint === '' ? undefined : tarError(complaint, code)));
  });
  return { stdin: tar.stdin, failure };
}

export interface UnpackedLayer {
  /** the digest of the uncompressed archive */
  readonly diffId: string;
  readonly sizeBytes: number;
  /** the parent folders that paths in the archive imply, but that have no entry of their own */
  readonly undeclared: readonly string[];
  readonly lowerLinks: readonly LowerLink[];
  readonly hasLostOwners: boolean;
}

/**
 * Unpacks a layer's archive, which may be compressed, into an empty folder that will be an overlayfs lower directory.
 * After an error, the folder may be partly filled.
 */
export async function unpackLayer(source: Readable, folder: string, rules: LayerRules): Promise<UnpackedLayer> {
  const entries = new LayerEntries(rules);
  const hash = createHash('sha256');
  const tar = startTar(folder, rules);
  const rewritten = async function* (chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      hash.update(chunk);
      const blocks = entries.push(chunk);
      // join the blocks of many small files into one write
      if (blocks.length > 0) yield Buffer.concat(blocks);
    }
    yield Buffer.concat(entries.end());
  };
  try {
    await pipeline(await decompressed(source), rewritten, tar.stdin);
  } catch (error) {
    tar.stdin.end();
    const failure = await tar.failure;
    const { code } = error as NodeJS.ErrnoException;
    const isOfPipe = code === 'EPIPE' || code === 'ERR_STREAM_PREMATURE_CLOSE' || code === 'ECONNRESET';
    throw isOfPipe && failure !== undefined ? failure : asDecompressionError(error);
  }
  const failure = await tar.failure;
  if (failure !== undefined) throw failure;
  const { unpackedBytes: sizeBytes, undeclared, lowerLinks, hasLostOwners } = entries;
  return { diffId: `sha256:${hash.digest('hex')}`, sizeBytes, undeclared, lowerLinks, hasLostOwners };
}
