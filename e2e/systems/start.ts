/**
 * `npm run systems`: tests Kuorum's main flow as a non-root user on several Debian releases. Each test system has a
 * mount below /var/lib, as if Docker were running. A release is first tested in Linux namespaces on this machine: with
 * crun and with runc. Then it boots three times in QEMU with systemd and cgroup v2: for a normal run, after a power
 * cut, and with Kuorum as a systemd service. The QEMU part is 10 to 30 times slower. You can speed it up with
 * `--accel kvm`, or skip it with `--no-emulator`.
 */
import { execFileSync } from 'node:child_process';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { scriptFlags } from '../../base/testing/script-flags.ts';
import { messageOf } from '../../base/message-of.ts';
import { print } from '../../base/print.ts';
import { longTimeoutsYaml } from '../testing/machine-session.ts';
import { Emulator } from './emulator.ts';
import { onOtherSystem } from './other-system.ts';

const { values } = scriptFlags(import.meta.url, {
  options: {
    system: { type: 'string', multiple: true, default: ['bookworm', 'trixie', 'unstable'] },
    accel: { type: 'string', default: 'tcg' },
    folder: { type: 'string', default: join(homedir(), '.cache', 'kuorum', 'machines') },
    'keep-disk': { type: 'boolean', default: false },
    'only-unit': { type: 'boolean', default: false },
    'no-emulator': { type: 'boolean', default: false },
  },
});
const minuteMs = 60_000;
const runScript = (name: string, ...args: string[]): void =>
  void execFileSync('bash', [new URL(name, import.meta.url).pathname, ...args], { stdio: 'inherit' });

const failures: string[] = [];

interface Step {
  readonly command: string;
  /** the expected output */
  readonly wants?: RegExp;
  readonly minutes?: number;
}

async function play(emulator: Emulator, steps: readonly Step[], release: string): Promise<void> {
  for (const { command, wants, minutes = 5 } of steps) {
    print(`$ ${command}`);
    const began = performance.now();
    const { output, exitCode } = await emulator.run(command, minutes * minuteMs);
    print(output);
    print(`  (${Math.round((performance.now() - began) / 1000)} s)`);
    if (exitCode !== 0 || wants?.test(output) === false)
      failures.push(`${release}: ${command}: ended with ${exitCode}`);
  }
}

const wait = 'kubectl wait --for=condition=Available deployment/hello --timeout=10m';
const page =
  "kubectl get --raw '/api/v1/namespaces/default/pods/'$(kubectl get pods -o jsonpath='{.items[0].metadata.name}')':8080/proxy/'";

const firstSession: readonly Step[] = [
  { command: 'id -u; stat -fc %T /sys/fs/cgroup', wants: /1000\s+cgroup2fs/ },
  {
    command: 'cd ~/kuorum && node bin/kuorum.mjs doctor | grep -A1 runtime',
    wants: /^[^!]*crun .* runs the containers/,
  },
  { command: 'cd ~/kuorum && node bin/kuorum.mjs up --detach --replicas 1 --nodes 1', wants: /ready/, minutes: 20 },
  { command: 'export KUBECONFIG=~/kuorum/.kuorum/kubeconfig; kubectl get nodes -o wide', wants: /kuorum:/ },
  { command: 'kubectl create deployment hello --image=kuorum.dev/hello' },
  { command: wait, minutes: 12 },
  { command: page, wants: /hello/ },
  { command: 'kubectl logs deployment/hello', wants: /./ },
  {
    command: 'kubectl set resources deployment/hello --limits=memory=100Mi && kubectl rollout status deployment/hello',
    minutes: 12,
  },
  {
    command: 'grep -r . --include=memory.max /sys/fs/cgroup/user.slice 2>/dev/null | grep -v max$',
    wants: /104857600/,
  },
];
const secondSession: readonly Step[] = [
  { command: 'cd ~/kuorum && node bin/kuorum.mjs up --detach --replicas 1 --nodes 1', wants: /ready/, minutes: 20 },
  { command: `export KUBECONFIG=~/kuorum/.kuorum/kubeconfig; ${wait}`, minutes: 12 },
  { command: page, wants: /hello/, minutes: 12 },
  { command: 'node bin/kuorum.mjs down', minutes: 10 },
  { command: 'ps -u user -o args= | grep -c [k]uorum; grep -c kuorum /proc/self/mountinfo; true', wants: /^0\n0$/ },
];

const kuorum = 'node /home/user/kuorum/bin/kuorum.cjs';
const asUser = `setpriv --reuid user --regid user --init-groups env HOME=/home/user ${kuorum}`;
const until = (condition: string): string => `until ${condition}; do sleep 2; done`;
const limit = until('grep -r --include=memory.max 104857600 /sys/fs/cgroup/system.slice/kuorum.service');
const replica = "pgrep -f '[k]uorum replica-1'";
const unit = 'systemctl show kuorum -p ActiveState -p NRestarts | sort | xargs';

/**
 * Steps, run as root, that test Kuorum as a system-wide systemd service. The service must work without a login session
 * for its user, and without node-unix-socket, the npm package through which Kuorum usually notifies systemd.
 */
const unitSession: readonly Step[] = [
  {
    command: 'cd /home/user && rm -rf kuorum/node_modules/node-unix-socket* served .local && install -d -o user served',
  },
  { command: `echo '${longTimeoutsYaml}' >served/cluster.yaml` },
  { command: 'systemctl set-environment KUORUM_NO_BUILD=1' },
  { command: `cd /home/user/served && ${asUser} up --detach --replicas 1 --nodes 1 --runtime oci`, minutes: 20 },
  { command: `${asUser} down && ${kuorum} service install --system`, minutes: 10 },
  { command: `systemctl start kuorum; ${unit}`, wants: /=active NRestarts=0/, minutes: 20 },
  { command: 'export KUBECONFIG=$PWD/.kuorum/kubeconfig; kubectl create deployment hello --image=kuorum.dev/hello' },
  { command: `kubectl set resources deployment/hello --limits=memory=100Mi && ${limit}`, minutes: 12 },
  { command: `kill -9 $(${replica}); sleep 1; ${until('kubectl get --raw /readyz 2>/dev/null')}`, minutes: 12 },
  {
    command: `cat /proc/$(${replica})/cgroup; ${unit}`,
    wants: /kuorum\.service\/kuorum-agents\n.*=active NRestarts=0/,
  },
  { command: `systemctl reload kuorum && ${unit}`, wants: /=active NRestarts=0/, minutes: 12 },
  {
    command: `systemctl kill -s KILL --kill-who=main kuorum; ${until(`${unit} | grep '=active NRestarts=1'`)}`,
    minutes: 20,
  },
  { command: limit, minutes: 12 },
  { command: "journalctl -u kuorum -o cat | grep -c 'are not enforced'; true", wants: /^0$/ },
  { command: 'systemctl stop kuorum; ps -u user -o args= | wc -l', wants: /^0$/, minutes: 10 },
];

const sessions = [
  { title: 'boots', user: 'user', steps: firstSession },
  { title: 'boots again after a power cut', user: 'user', steps: secondSession },
  { title: 'runs a system unit for its user', user: 'root', steps: unitSession },
].slice(values['only-unit'] ? -1 : 0);

async function inNamespaces(release: string, system: string): Promise<void> {
  for (const difference of ['without=runc', 'without=crun']) {
    print(`--- ${release}, ${difference}`);
    const { isRight, output } = await onOtherSystem([`system=${system}`, 'docker', difference]);
    print(isRight ? (output.trim().split('\n').at(-1) ?? '') : output);
    if (!isRight) failures.push(`${release}: ${difference}`);
  }
}

async function inEmulator(release: string, system: string): Promise<void> {
  const folder = `${system}-laptop`;
  if (!values['keep-disk']) runScript('build-disk.sh', system, folder, process.cwd());
  for (const { title, user, steps } of sessions) {
    print(`--- ${release} ${title}`);
    const emulator = new Emulator(folder, values.accel);
    try {
      await emulator.logIn(user, 10 * minuteMs);
      // the disk image rounds file timestamps, so kuorum would rebuild itself, which is very slow in the emulator
      await emulator.run('export KUORUM_NO_BUILD=1', minuteMs);
      await play(emulator, steps, release);
    } finally {
      await emulator.kill();
    }
  }
}

for (const release of values.system) {
  const system = join(values.folder, release);
  try {
    runScript('build-system.sh', release, system);
    if (!values['only-unit']) await inNamespaces(release, system);
    if (!values['no-emulator']) await inEmulator(release, system);
  } catch (error) {
    failures.push(`${release}: ${messageOf(error)}`);
  }
}
for (const failure of failures) print(`FAILED  ${failure}`);
print(failures.length === 0 ? 'all steps passed' : `${failures.length} steps failed`);
process.exitCode = failures.length === 0 ? 0 : 1;
