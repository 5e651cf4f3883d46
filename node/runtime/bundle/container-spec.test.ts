import t from 'tap';
import { namespaceMode, securityProfileType, type ContainerConfig } from '../../cri/types.ts';
import { containerSpec, type ContainerSpecInput } from './container-spec.ts';

const base: ContainerConfig = {
  metadata: { name: 'c', attempt: 0 },
  image: { image: 'app' },
  labels: {},
  annotations: {},
  logPath: '',
};
const input = (config: Partial<ContainerConfig> = {}, more: Partial<ContainerSpecInput> = {}): ContainerSpecInput => ({
  config: { ...base, ...config },
  image: { Entrypoint: ['/entry'], Cmd: ['serve'], Env: ['PATH=/bin', 'A=image'], WorkingDir: '/srv' },
  user: { uid: 1, gid: 2 },
  devices: { devices: [], rules: [{ allow: false, access: 'rwm' }] },
  hostname: 'pod-1',
  files: { hostname: '/p/hostname', hosts: '/p/hosts', resolvConf: '/p/resolv.conf', shm: '/p/shm' },
  namespaces: { network: '/p/net', ipc: '/p/ipc' },
  ownsHostname: false,
  hidesCgroups: false,
  rootPath: '/r',
  cgroupsPath: '/kuorum/c',
  machine: {
    capabilities: ['CAP_CHOWN', 'CAP_SYS_ADMIN'],
    hasSeccomp: true,
    hasAppArmor: false,
    hasQueues: true,
    oomScoreAdjMin: 0,
    architecture: 'x64',
    uids: [{ first: 0, count: 2 ** 32 - 1 }],
    gids: [{ first: 0, count: 2 ** 32 - 1 }],
  },
  ...more,
});

void t.test('the pod’s command, arguments and environment override the image’s', (t) => {
  const argsOf = (config: Partial<ContainerConfig>) => containerSpec(input(config)).process.args;
  t.strictSame(argsOf({}), ['/entry', 'serve']);
  t.strictSame(argsOf({ args: ['test'] }), ['/entry', 'test']);
  t.strictSame(argsOf({ command: ['sh'] }), ['sh']);
  t.strictSame(argsOf({ command: ['sh'], args: ['-c'] }), ['sh', '-c']);
  t.strictSame(containerSpec(input({}, { image: { Entrypoint: [''], Cmd: ['sh'] } })).process.args, ['sh']);
  t.throws(() => containerSpec(input({}, { image: {} })), { message: /^no command specified/ });
  const { env, cwd } = containerSpec(input({ tty: true, envs: [{ key: 'A', value: Buffer.from('x=y') }] })).process;
  t.strictSame(env, ['PATH=/bin', 'TERM=xterm', 'HOSTNAME=pod-1', 'A=x=y']);
  const image = { Cmd: ['sh'], Env: ['PATH', 'B'] };
  t.strictSame(containerSpec(input({}, { image })).process.env, ['HOSTNAME=pod-1'], 'a name alone removes a variable');
  t.equal(cwd, '/srv');
  t.equal(containerSpec(input({ workingDir: '/w' })).process.cwd, '/w');
  t.end();
});

void t.test('the pod’s mounts replace the runtime’s default mounts, and parent paths are mounted first', (t) => {
  const mounts = [
    { containerPath: '/data/inner', hostPath: '/h/inner', readonly: true },
    { containerPath: '/data/', hostPath: '/h/data', propagation: 1 },
    { containerPath: '/etc/hosts', hostPath: '/h/hosts', recursiveReadOnly: true, readonly: true },
  ];
  const { mounts: made, linux } = containerSpec(input({ mounts }));
  t.strictSame(
    made.slice(-6).map(({ destination }) => destination),
    ['/data', '/dev/shm', '/etc/hostname', '/etc/resolv.conf', '/data/inner', '/etc/hosts'],
  );
  t.equal(made.filter(({ destination }) => destination === '/etc/hosts').length, 1);
  t.strictSame(made.at(-1)?.options, ['rbind', 'rprivate', 'ro', 'rro']);
  t.strictSame(made.at(-2)?.options, ['rbind', 'rprivate', 'ro']);
  t.equal(linux.rootfsPropagation, 'rslave');
  t.end();
});

void t.test('a container uses its own PID namespace, or that of its pod, a target container or the host', (t) => {
  const typesOf = (pid: number, path?: string) => {
    const namespaceOptions = { network: namespaceMode.pod, ipc: namespaceMode.node, pid };
    const namespaces = { network: '/p/net', ...(path && { pid: path }) };
    const config = { linux: { securityContext: { namespaceOptions } } };
    return containerSpec(input(config, { namespaces })).linux.namespaces.map(
      (each) => `${each.type} ${each.path ?? ''}`,
    );
  };
  t.strictSame(typesOf(namespaceMode.container), ['mount ', 'network /p/net', 'pid ']);
  t.strictSame(typesOf(namespaceMode.pod, '/p/pid'), ['mount ', 'network /p/net', 'pid /p/pid']);
  t.strictSame(typesOf(namespaceMode.target, '/proc/7/ns/pid'), ['mount ', 'network /p/net', 'pid /proc/7/ns/pid']);
  t.strictSame(typesOf(namespaceMode.node), ['mount ', 'network /p/net']);
  t.end();
});

void t.test('the default seccomp profile omits system calls for which the container lacks the capability', (t) => {
  const profile = { profileType: securityProfileType['RuntimeDefault'] ?? 0 };
  const namesOf = (more: object) => {
    const { seccomp } = containerSpec(input({ linux: { securityContext: { seccomp: profile, ...more } } })).linux;
    return seccomp?.syscalls?.filter(({ action }) => action === 'SCMP_ACT_ALLOW').flatMap(({ names }) => names);
  };
  t.notOk(namesOf({})?.includes('mount'));
  t.ok(namesOf({})?.includes('openat'));
  t.ok(namesOf({ capabilities: { addCapabilities: ['SYS_ADMIN'] } })?.includes('mount'));
  t.equal(namesOf({ privileged: true }), undefined);
  const machine = { ...input().machine, hasSeccomp: false };
  const config = { linux: { securityContext: { seccomp: profile } } };
  t.throws(() => containerSpec(input(config, { machine })), { message: /no seccomp/ });
  t.end();
});

void t.test('a memory limit of 8Ei fits the int64 that runc reads', (t) => {
  const { memory } = containerSpec(input({ linux: { resources: { memoryLimitInBytes: 2 ** 63 } } })).linux.resources;
  t.equal(JSON.stringify(memory), '{"limit":9007199254740991,"swap":9007199254740991}');
  t.end();
});

void t.test('a CPU or memory limit of 0 is left out of the spec', (t) => {
  const resourcesOf = (resources: object) => containerSpec(input({ linux: { resources } })).linux.resources;
  t.strictSame(resourcesOf({ cpuQuota: 0, memoryLimitInBytes: 0 }), {
    cpu: {},
    memory: {},
    devices: input().devices.rules,
  });
  t.match(resourcesOf({ cpuQuota: 5000, cpuPeriod: 100_000, memoryLimitInBytes: 9 }), {
    cpu: { quota: 5000, period: 100_000 },
    memory: { limit: 9, swap: 9 },
  });
  t.equal(containerSpec(input({ linux: { resources: { oomScoreAdj: -997 } } })).process.oomScoreAdj, 0);
  t.end();
});
