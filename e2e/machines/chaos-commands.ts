/**
 * The commands that chaos.ts runs on machines that host voting members. Each throws if Kuorum breaks a rule of
 * docs/internals/machines.md.
 */
import type { Random } from '../../base/random.ts';
import { shuffled } from '../../base/testing/shuffled.ts';
import type { ClusterStatus } from '../../cluster/cluster.ts';
import type { TestMachine } from '../testing/test-machines.ts';

export interface CommandContext {
  readonly machine: TestMachine;
  /** the name of the replica on `machine` */
  readonly replica: string;
  /** all machines that host a voting member, including `machine` */
  readonly voters: readonly TestMachine[];
  readonly random: Random;
}

function check(holds: boolean, rule: number, text: string): void {
  if (!holds) throw new Error(`rule ${rule} is broken: ${text}`);
}

const membersOn = (machine: TestMachine): Promise<string> =>
  machine.ok("kuorum member list | awk '{print $1, $2, $3}'");

/** Runs a command that is either a dry run or expected to be refused, and checks that the member list is unchanged. */
async function changesNothing({ machine, voters }: CommandContext, line: string, isRefused: boolean): Promise<void> {
  const witness = voters.find((each) => each !== machine)!;
  const before = await membersOn(witness);
  const { code, stdout, stderr } = await machine.run(line);
  check((code !== 0) === isRefused, 1, `${line} exited with ${code}: ${stdout}${stderr}`);
  check(!stderr.includes('etcdserver:'), 2, `${line} printed a raw etcd error: ${stderr}`);
  check(before === (await membersOn(witness)), 2, `${line} changed the member list`);
}

/** Returns the time span of each replica's restart, parsed from the timestamped output of `kuorum upgrade`. */
const restartsIn = (output: string): { fromMs: number; toMs: number }[] =>
  [...output.matchAll(/^(\d+) .*replica-\d +restarted +([\d.]+) s/gm)].map(([, atMs, seconds]) => ({
    fromMs: Number(atMs) - Number(seconds) * 1000,
    toMs: Number(atMs),
  }));

let installations = 0;

/** A different copy of Node.js counts as a different installation of Kuorum, so an upgrade restarts the replicas. */
function withOtherInstallation(): string {
  const folder = `node-${installations++}`;
  return `mkdir ${folder}; cp -L bin/node ${folder}/; PATH=~/${folder}:$PATH`;
}

async function comesUp(machine: TestMachine, after: string): Promise<void> {
  const { code, stdout, stderr } = await machine.run('kuorum up --detach');
  check(code === 0, 4, `\`kuorum up\` failed after ${after}: ${stdout}${stderr}`);
}

const killedAfter = (random: Random, secondsMax: number): string =>
  `timeout -s KILL ${(0.3 + random.next() * secondsMax).toFixed(1)}`;

export const commands: Record<string, (typing: CommandContext) => Promise<unknown>> = {
  'dry runs': async (typing) => {
    const other = typing.voters.find((each) => each !== typing.machine)!.name;
    const lines = [`replace ${typing.replica}`, `machine remove ${other}`, 'leave', 'upgrade', 'up'];
    await changesNothing(typing, `kuorum ${lines[typing.random.below(lines.length)]} --dry-run`, false);
  },
  'status and recover on a stopped machine': async (typing) => {
    const { machine } = typing;
    await machine.ok('kuorum down');
    await typing.voters.find((each) => each !== machine)!.until('kubectl get --raw /readyz', /^ok/);
    const { losses = '' } = JSON.parse(await machine.ok('kuorum status -o json')) as ClusterStatus;
    check(!losses.includes('no majority'), 5, losses);
    await changesNothing(typing, 'kuorum recover --yes', true);
    await machine.ok('kuorum up --detach');
  },
  'removing a machine while another is stopped': async (typing) => {
    const [first, second] = typing.voters.filter((each) => each !== typing.machine) as [TestMachine, TestMachine];
    const line = typing.random.below(2) === 0 ? `kuorum machine remove ${second.name}` : 'kuorum leave --yes';
    await typing.machine.ok('kuorum down');
    await changesNothing({ ...typing, machine: first, voters: [second] }, line, true);
    await typing.machine.ok('kuorum up --detach');
  },
  replace: ({ machine, replica }) => machine.ok(`kuorum replace ${replica}`),
  'interrupted replace': async ({ machine, replica, random }) => {
    await machine.run(`${killedAfter(random, 8)} kuorum replace ${replica}`);
    await comesUp(machine, 'an interrupted replace');
  },
  'interrupted upgrade': async ({ machine, random }) => {
    await machine.run(`${withOtherInstallation()} ${killedAfter(random, 5)} kuorum upgrade`);
    await comesUp(machine, 'an interrupted upgrade');
  },
  'interrupted down and up': async ({ machine, random }) => {
    await machine.run(`${killedAfter(random, 1)} kuorum down; ${killedAfter(random, 3)} kuorum up --detach`);
    await comesUp(machine, 'an interrupted down and up');
  },
  'lost files': async ({ machine, replica, random }) => {
    const ofReplica = [replica, `${replica}/raft`, `${replica}/store`, `pki/${replica}-etcd.key`];
    const others = ['kubeconfig', 'run', 'origin.json', 'pki/apiserver.crt', 'pki/admin.key', 'link/addresses.json'];
    const lost = shuffled([...ofReplica, ...others], random.below(2 ** 31)).slice(0, 2);
    const dataDir = 'folder=$(dirname $(readlink -f .kuorum/kubeconfig))';
    await machine.ok(`set -e; ${dataDir}; kuorum down; cd $folder; rm -rf ${lost.join(' ')}`);
    await comesUp(machine, `the loss of ${lost.join(' and ')}`);
  },
  'upgrade on all machines at once': async ({ voters }) => {
    const stamp = 'while read -r line; do echo "$(date +%s%3N) $line"; done';
    const line = `set -o pipefail; ${withOtherInstallation()} kuorum upgrade | ${stamp}`;
    const restarts = (await Promise.all(voters.map((each) => each.ok(line)))).flatMap(restartsIn);
    restarts.sort((a, b) => a.fromMs - b.fromMs);
    const overlaps = restarts.some(({ fromMs }, i) => fromMs < (restarts[i - 1]?.toMs ?? 0));
    check(restarts.length === voters.length && !overlaps, 3, `the restarts were ${JSON.stringify(restarts)}`);
  },
};
