import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough, type Readable } from 'node:stream';
import { promisify } from 'node:util';
import { parseReference } from '../../node/images/reference.ts';
import { UserError, messageOf } from '../../base/user-error.ts';

const run = promisify(execFile);
/** Both programs have `image inspect` and `save`. */
const engines = ['docker', 'podman'];

export interface ImageSource {
  /** a path, or the bytes of an archive */
  readonly content: string | Readable;
  /** the name as the user typed it. The name in the archive may differ, because Podman adds `localhost/` */
  readonly name?: string;
  /** rejects if the program that writes `content` fails */
  readonly done?: Promise<void>;
}

/** True for an archive or an OCI layout. False for other folders, which may just have the same name as an image. */
const isArchive = (path: string): boolean =>
  existsSync(path) &&
  (!statSync(path).isDirectory() || ['index.json', 'manifest.json'].some((name) => existsSync(join(path, name))));

const isPath = (text: string): boolean => /^[./]|\.(tar|tgz|gz|zst|tar\.(xz|bz2))$/.test(text);

async function engineWith(name: string): Promise<string> {
  parseReference(name);
  const reasons: string[] = [];
  for (const engine of engines) {
    try {
      await run(engine, ['image', 'inspect', '--format', '{{.Id}}', name]);
      return engine;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') continue;
      const { stderr = '' } = error as { stderr?: string };
      reasons.push(`${engine}: ${stderr.trim().split('\n').pop() || messageOf(error)}`);
    }
  }
  throw new UserError(
    reasons.length === 0
      ? `${name} is not a file, and neither docker nor podman is installed. To get the image from a registry, run \`kuorum image pull\``
      : `no image ${name} on this machine (${reasons.join('; ')})`,
  );
}

/**
 * Opens the argument of `kuorum image load`: `-`, a file, an OCI layout, or the name of an image in Docker or Podman.
 */
export async function openSource(text: string): Promise<ImageSource> {
  if (text === '-') return { content: process.stdin };
  if (isArchive(text) || isPath(text)) return { content: text };
  const engine = await engineWith(text).catch((error: unknown) => {
    if (!existsSync(text)) throw error;
    const folder = `the folder ${text} is not an OCI layout, because it has no index.json`;
    throw new UserError(`${folder}. As the name of an image: ${messageOf(error)}`, 1, { cause: error });
  });
  const child = spawn(engine, ['save', text], { stdio: ['ignore', 'pipe', 'pipe'] });
  let stderrTail = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (stderrTail = (stderrTail + text).slice(-2000)));
  const saved = async (): Promise<void> => {
    const [code] = await once(child, 'close');
    if (code !== 0) throw new UserError(`${engine} save ${text} failed: ${stderrTail.trim() || `status ${code}`}`);
  };
  // pipe at once, because Node.js discards unread output when the child process exits
  const content = child.stdout.pipe(new PassThrough());
  // if the reader gives up, discard the rest; otherwise the child would block forever
  content.once('close', () => child.stdout.resume());
  return { content, name: text, done: saved() };
}
