/** Runs the commands of the operations guides, in order and on one cluster, and checks for the documented output. */
import { readFileSync } from 'node:fs';
import t from 'tap';
import { playSession, sessionOf, shellIn } from '../testing/documented-session.ts';
import { freePortBlock } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

const guides = [
  'start-and-stop',
  'monitoring',
  'access',
  'members',
  'recovery',
  'backup',
  'standalone-store',
  'store-maintenance',
];

/** Replaces the guides' default ports (64xx for the cluster, x23xx for the store's members) with free ones. */
const withPorts = (text: string, cluster: number, store: number): string =>
  text
    .replaceAll(/(?<=127\.0\.0\.1:)64(\d\d)\b/g, (_, port) => String(cluster + Number(port) - 43))
    .replaceAll(/:(\d?)23(79|80)\b/g, (_, member, port) => `:${store + 10 * Number(member) + Number(port) - 79}`);

void t.test(
  'the commands of the operations guides print the documented output',
  { skip: skipUnlessInstalled('kubectl', 'etcdctl', 'curl') },
  async (t) => {
    const folder = temporaryFolder(t);
    const port = await freePortBlock(5);
    const pages = guides.map((name) => readFileSync(`docs/guides/${name}.md`, 'utf8')).join('\n');
    const steps = sessionOf(withPorts(pages, port, await freePortBlock(3)));
    t.ok(steps.length > 30, 'the pages show commands');
    const run = shellIn(t, folder);
    t.teardown(() => run('kuorum reset'));
    const up = ` up --port ${port} --runtime simulated `;
    await playSession(t, steps, (command) => run(command.replace(/ up (?=--replicas)/, up)));
  },
);
