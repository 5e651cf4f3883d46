/**
 * The official clients of four languages make 10,000 calls each, without one error.
 * The cluster runs on the same Node.js version as this test.
 */
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import type { Test } from 'tap';
import { startCluster } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { copyOf, runs } from './run-suite.ts';

t.setTimeout(3_600_000); // the first run fetches the clients; busy machines are slow

const rounds = 1_000;
const usualSizes = [1, 500, 5_000, 17_000, 20_000, 33_000, 70_000];
const sizes = [...Array.from({ length: 14 }, () => usualSizes).flat(), 300_000, 1_000_000];
const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

/** `prepare` installs the client in a folder, and returns the command that makes the calls. */
const clients: Record<string, { needs: string[]; prepare(t: Test, folder: string): Promise<string[]> }> = {
  'Node.js': {
    needs: [],
    prepare: async () => [process.execPath, here('mixed-calls/calls.ts')],
  },
  Python: {
    needs: ['python3'],
    async prepare(t, folder) {
      await runs(t, folder, 'python3', ['-m', 'venv', 'venv']);
      await runs(t, folder, 'venv/bin/pip', ['install', '-q', 'kubernetes>=37.0.3']);
      return ['venv/bin/python', 'calls.py'];
    },
  },
  Java: {
    needs: ['mvn', 'java'],
    async prepare(t, folder) {
      const goal = ['dependency:copy-dependencies', `-DoutputDirectory=${join(folder, 'jars')}`];
      await runs(t, copyOf(t, 'java'), 'mvn', ['-B', '-q', ...goal]);
      return ['java', '-cp', 'jars/*', 'Calls.java'];
    },
  },
  Go: {
    needs: ['go'],
    async prepare(t, folder) {
      renameSync(join(folder, 'calls.go.txt'), join(folder, 'calls.go'));
      const build = 'go mod init calls && go get k8s.io/client-go@v0.38.0 && go mod tidy && go build -trimpath';
      await runs(t, folder, 'sh', ['-c', build], { CGO_ENABLED: '0' });
      return ['./calls'];
    },
  },
};

for (const [language, client] of Object.entries(clients)) {
  void t.test(
    `all calls of the ${language} client succeed`,
    { skip: skipUnlessInstalled(...client.needs) },
    async (t) => {
      const folder = copyOf(t, 'mixed-calls');
      const [program = '', ...args] = await client.prepare(t, folder);
      const cluster = await startCluster({ replicas: 1, nodes: 0 });
      t.teardown(() => cluster.destroy());
      const all = [...args, ...[rounds, ...sizes].map(String)];
      t.equal(await runs(t, folder, program, all, { KUBECONFIG: cluster.kubeconfig }), `${rounds * 10} calls\n`);
    },
  );
}
