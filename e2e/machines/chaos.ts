/**
 * Injects faults and runs random `kuorum` commands on three machines with voting replicas. The clients of `kuorum
 * chaos` run on a fourth; their histories are checked at the end. Linux namespaces simulate the machines. Needs root.
 *
 *     npm run chaos:machines -- [--minutes 30] [--seed 1] [--period 50] [--patient] [--only commands|faults]
 *
 * `--period` is each client's mean pause between requests, in ms. `--patient` raises the timeouts, for a busy machine.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { scriptFlags } from '../../base/testing/script-flags.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { print } from '../../base/print.ts';
import { seededRandom } from '../../base/random.ts';
import { joinBy, longTimeoutsYaml } from '../testing/machine-session.ts';
import { type TestMachine, startMachines } from '../testing/test-machines.ts';
import { commands } from './chaos-commands.ts';

const { values: flags } = scriptFlags(import.meta.url, {
  options: {
    minutes: { type: 'string', default: '30' },
    seed: { type: 'string', default: '1' },
    period: { type: 'string', default: '50' },
    patient: { type: 'boolean', default: false },
    only: { type: 'string' },
  },
});
if (![undefined, 'commands', 'faults'].includes(flags.only)) throw new Error('--only must be commands or faults');
const random = seededRandom(Number(flags.seed));
const { machines, folder, powerOff, stop } = await startMachines('a', 'b', 'c', 'd');
const { a, b, c, d } = machines;
const voters = [a, b, c];
const lasting = (): Promise<void> => sleep(2000 + random.below(10_000));
let addresses = 0;

async function behindFirewall(machine: TestMachine, rule: string): Promise<void> {
  machine.firewall(rule);
  await lasting();
  machine.firewall();
}

const faults: Record<string, (machine: TestMachine, restarts: () => void) => Promise<void>> = {
  'power cut': async (machine, restarts) => {
    await machine.powerCut();
    await lasting();
    await machine.boot();
    restarts();
    await machine.ok('kuorum up --detach');
  },
  silence: async (machine) => {
    machine.silence();
    await lasting();
    machine.reconnect();
  },
  sleep: async (machine) => {
    machine.sleep();
    await lasting();
    machine.wake();
  },
  'partition from the other voters': (machine) =>
    behindFirewall(machine, `ip saddr { ${voters.map(({ address }) => address).join(', ')} } drop`),
  '2 % loss': (machine) => behindFirewall(machine, 'numgen random mod 100 < 2 drop'),
  'changed address': (machine) => {
    machine.changeAddress(`198.51.100.${10 + (addresses++ % 240)}`);
    return lasting();
  },
};

/**
 * Runs a random command, which may restart any replica at any moment. So until it ends, we repeatedly call `restarts`,
 * to tell the load clients that all replicas are restarting.
 */
async function typeCommand(at: number, restarts: (at: number) => void): Promise<void> {
  const [name, command] = Object.entries(commands)[random.below(Object.keys(commands).length)]!;
  print(`${voters[at]!.name}: ${name}`);
  const cancel = systemClock.every(200, () => voters.forEach((_, i) => restarts(i)));
  await command({ machine: voters[at]!, replica: `replica-${at + 1}`, voters, random }).finally(cancel);
}

try {
  await a.ok(
    'cat >cluster.yaml; kuorum up --detach',
    `replicas: 1\nnodes: {count: 0}\n${flags.patient ? longTimeoutsYaml : ''}`,
  );
  for (const machine of [b, c, d]) await joinBy(a, machine, '--replica', '--nodes 0');
  const dataDir = join(d.home, dirname(await d.ok('kuorum kubeconfig --path')).replace('/home/d', ''));
  const program = [...process.execArgv, fileURLToPath(new URL('chaos-load.ts', import.meta.url))];
  const args = ['-t', String(d.pid), '-n', process.execPath, ...program, dataDir, flags.seed, flags.period];
  const load = spawn('nsenter', args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const exit = once(load, 'exit');
  load.stdout.pipe(process.stdout);
  await Promise.race([once(load.stdout, 'data'), exit]);
  const endMs = systemClock.monotonicMs() + Number(flags.minutes) * 60_000;
  while (systemClock.monotonicMs() < endMs && load.exitCode === null) {
    const at = random.below(voters.length);
    const restarts = (i: number): void => void load.stdin.write(`replica-${i + 1}\n`);
    if (flags.only === 'commands' || (flags.only === undefined && random.below(3) === 0))
      await typeCommand(at, restarts);
    else {
      const [name, fault] = Object.entries(faults)[random.below(Object.keys(faults).length)]!;
      print(`${voters[at]!.name}: ${name}`);
      await fault(voters[at]!, () => restarts(at));
    }
    await d.until('kuorum status', /survives the loss of any/);
  }
  load.stdin.end();
  process.exitCode = ((await exit) as [number | null])[0] ?? 1;
} finally {
  await (process.exitCode === 0 ? stop() : powerOff().then(() => print(`the data and logs are in ${folder}`)));
}
