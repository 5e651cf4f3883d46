import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);

export interface Load {
  readonly connections: number;
  readonly streamsPerConnection: number;
  readonly calls: number;
}

/** A request with a body is a POST. */
export interface LoadRequest {
  readonly url: string;
  readonly headers: readonly string[];
  readonly body?: Uint8Array;
  /** the expected status of every answer */
  readonly status: number;
}

/**
 * Repeats one request with h2load (nghttp2-client), and returns the calls a second.
 * Throws if an answer has another status.
 */
export async function loadRequest({ url, headers, body, status }: LoadRequest, load: Load): Promise<number> {
  const { connections, streamsPerConnection, calls } = load;
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-h2load-'));
  const bodyFile = join(folder, 'body');
  const log = join(folder, 'log');
  try {
    if (body !== undefined) writeFileSync(bodyFile, body);
    const { stdout } = await run('h2load', [
      ...`-n ${calls} -c ${connections} -m ${streamsPerConnection}`.split(' '),
      `--log-file=${log}`,
      ...(body === undefined ? [] : ['-d', bodyFile]),
      ...headers.flatMap((header) => ['-H', header]),
      url,
    ]);
    // each row has the start, the status and the duration of a call; times are microseconds
    const rows = readFileSync(log, 'utf8')
      .trimEnd()
      .split('\n')
      .map((row) => row.split('\t').map(Number));
    const succeeded = rows.filter((row) => row[1] === status).length;
    if (succeeded !== calls) throw new Error(`${url}: ${calls - succeeded} of ${calls} calls failed\n${stdout}`);
    const [from = 0] = rows[0] ?? [];
    const [at = 0, , took = 0] = rows.at(-1) ?? [];
    return (calls * 1e6) / (at + took - from);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
