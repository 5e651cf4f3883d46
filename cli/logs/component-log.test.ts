import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { execute, kuorumProgram, type Outcome } from '../../testing/local-cluster.ts';
import { saveState } from '../../cluster/state/layout/state.ts';
import { parseClusterConfig } from '../../cluster/state/config/cluster-config.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';

t.setTimeout(700_000); // only to catch a hang; busy machines are slow

void t.test(
  'logs prints JSON to a pipe, or text with -o text, and ends quietly when the reader closes the pipe',
  async (t) => {
    const dataDir = mkdtempSync(join(tmpdir(), 'kuorum-logs-'));
    t.teardown(() => rmSync(dataDir, { recursive: true, force: true }));
    const { logDir } = saveState({ ...parseClusterConfig('', 'c.yaml'), dataDir });
    mkdirSync(logDir);
    const line = `${JSON.stringify({ level: 30, time: '2026-01-02T03:04:05.678Z', component: 'front', msg: 'ready' })}\n`;
    writeFileSync(join(logDir, 'front.log'), line.repeat(50_000)); // more than a pipe holds
    const first = (...flags: string[]): Promise<Outcome> => {
      const { command, args, env } = kuorumProgram(['logs', 'front', '--data-dir', dataDir, ...flags]);
      return execute('sh', ['-c', `${[command, ...args].map(shellQuote).join(' ')} | head -n 1`], { env });
    };
    t.match(await first(), { stdout: line, stderr: '' });
    t.hasStrict(await first('-t'), { stdout: line, stderr: '' }, '-t has no effect: the lines have timestamps');
    t.hasStrict(await first('-o', 'text'), { stdout: '03:04:05.678 INFO  front: ready\n', stderr: '' });

    writeFileSync(join(logDir, 'front.log.1'), '1\n2\n3\n');
    writeFileSync(join(logDir, 'front.log'), '4\n5\n');
    for (const [tail, stdout] of Object.entries({ 1: '5\n', 2: '4\n', 3: '3\n', 9: '1\n' }))
      t.hasStrict(await first('--tail', tail), { stdout }, `--tail ${tail} after a rotation`);
  },
);
