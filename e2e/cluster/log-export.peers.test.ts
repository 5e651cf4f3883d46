import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { startCluster } from '../../testing/local-cluster.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';
import { freePort } from '../../testing/ports.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

interface Attribute {
  readonly key: string;
  readonly value: Readonly<Record<string, string>>;
}
interface Written {
  readonly resourceLogs: readonly {
    readonly resource: { readonly attributes: readonly Attribute[] };
    readonly scopeLogs: readonly {
      readonly scope: { readonly name: string };
      readonly logRecords: readonly { readonly body: { readonly stringValue: string } }[];
    }[];
  }[];
}

const collectorConfig = (port: number, file: string): object => ({
  receivers: { otlp: { protocols: { http: { endpoint: `127.0.0.1:${port}` } } } },
  exporters: { file: { path: file, flush_interval: '100ms' } },
  service: {
    telemetry: { metrics: { level: 'none' } },
    pipelines: { logs: { receivers: ['otlp'], exporters: ['file'] } },
  },
});

/** Returns the messages that the collector has written, by their scope. */
function textsIn(file: string): Map<string, string[]> {
  const texts = new Map<string, string[]>();
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  for (const line of lines.filter((each) => each.endsWith('}'))) {
    const scopes = (JSON.parse(line) as Written).resourceLogs.flatMap(({ scopeLogs }) => scopeLogs);
    for (const { scope, logRecords } of scopes) {
      const known = texts.get(scope.name) ?? [];
      texts.set(scope.name, [...known, ...logRecords.map(({ body }) => body.stringValue)]);
    }
  }
  return texts;
}

const linesMax = 300;
const counting = `let i = 0; setInterval(() => i < ${linesMax} && console.log('line', i++), 50)`;

void t.test(
  'a real collector gets each line of a container once, even if the kubelet and the balancer restart',
  { skip: skipUnlessInstalled('otelcol', 'kubectl') || (ociMissing() ?? false) },
  async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'kuorum-otlp-'));
    t.teardown(() => rmSync(folder, { recursive: true, force: true }));
    const port = await freePort();
    const file = join(folder, 'logs.json');
    const config = join(folder, 'config.yaml');
    writeFileSync(config, JSON.stringify(collectorConfig(port, file)));
    const collector = spawn(findPeer('otelcol') ?? '', ['--config', `file:${config}`], { stdio: 'inherit' });
    const ended = once(collector, 'exit');
    t.teardown(async () => {
      collector.kill('SIGKILL');
      await ended;
    });
    const otlp = { endpoint: `http://127.0.0.1:${port}` };
    const cluster = await startCluster({ replicas: 1, nodes: 1, runtime: 'oci', settings: { otlp } });
    t.teardown(() => cluster.destroy());

    await cluster.kubectl([
      'create',
      'deployment',
      'counter',
      '--image=kuorum.dev/hello',
      '--',
      process.execPath,
      '-e',
      counting,
    ]);
    const counted = (): string[] =>
      (textsIn(file).get('kuorum.dev/containers') ?? []).filter((each) => each.startsWith('line '));
    await eventually('the first lines are there', () => counted().length > 20);
    await cluster.run('kill', 'node-1', '--kubelet-only');
    await cluster.run('start', 'node-1');
    await cluster.run('stop', 'front');
    await cluster.run('start', 'front');
    await eventually('all lines are there', () => new Set(counted()).size === linesMax);
    t.equal(counted().length, linesMax, 'no line is duplicated');
    const all = textsIn(file);
    t.ok(all.get('kuorum.dev/events')?.some((text) => text.includes('Container started')));
    t.ok(all.get('kuorum.dev/components')?.includes('forwarding connections to the API servers'));
    t.ok(
      all
        .get('kuorum.dev/audit')
        ?.some((text) => text.includes('"name":"counter"') && text.includes('kubernetes-admin')),
    );
  },
);
