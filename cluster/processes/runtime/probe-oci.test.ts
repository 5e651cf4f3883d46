import t from 'tap';
import { checkProcessLimit } from '../../../base/system/limit-checks.ts';
import { probeOci } from './probe-oci.ts';

const debian = ['ip', 'unshare', 'nsenter', 'mount', 'tar', 'crun', 'newuidmap', 'nft', 'script'];
const v2 = '/sys/fs/cgroup/cgroup.controllers';
const systemd = '/run/systemd/system';
const appArmor = { 'kernel.apparmor_restrict_unprivileged_userns': '1' };
const refusal = 'unshare: unshare failed: Operation not permitted';
const nftRefuses = { program: 'nft', reason: 'nft: no fib' };

interface Machine {
  without?: string[];
  also?: string[];
  files?: string[];
  settings?: Record<string, string>;
  isRoot?: boolean;
  platform?: string;
  /** the value of `ulimit -u` */
  limit?: number;
  /** the probe starts a trial node. This is that node's report, or its error message if it fails to start */
  trial?: object | string;
}

/** Returns all the text that the user sees. */
async function adviceOn(machine: Machine): Promise<string> {
  const {
    without = [],
    also = [],
    files = [v2, systemd],
    settings = {},
    trial = {},
    limit = Infinity,
    ...more
  } = machine;
  const facts = {
    platform: 'linux',
    isRoot: false,
    has: (name: string) => [...debian, ...also].includes(name) && !without.includes(name),
    exists: (path: string) => files.includes(path),
    setting: (name: string) => settings[name],
    processLimit: () => checkProcessLimit({ limit, used: 12 }),
    ...more,
  };
  const good = { runtime: 'crun 1.21', refusedRules: [], unlimited: [], hasUsers: true };
  const probed = await probeOci(['IPv4'], facts, () =>
    typeof trial === 'string' ? Promise.reject(new Error(trial)) : Promise.resolve({ ...good, ...trial }),
  );
  return (probed.problem ? [probed.problem] : probed.lacks).map(({ what, next }) => `${what}. ${next}`).join('\n');
}

const bare = ['crun', 'ip', 'newuidmap', 'nft'];
const noContainer = { runtime: undefined, containerError: 'old' };
const unlimited = { unlimited: ['cpu', 'memory'] };
const cases: Readonly<Record<string, [Machine, RegExp]>> = {
  'a machine with all programs': [{}, /^$/],
  macOS: [{ platform: 'darwin' }, /^real containers need Linux\. .* virtual machine$/],
  'a bare Debian': [{ without: bare }, /neither crun nor runc .*`sudo apt-get install crun iproute2 uidmap nftables`$/],
  'a bare Fedora': [
    { without: bare, files: [v2, '/usr/bin/dnf'] },
    /`sudo dnf install crun iproute shadow-utils nftables`$/,
  ],
  'root on Alpine': [{ without: ['crun'], files: [v2, '/sbin/apk'], isRoot: true }, /`apk add crun`$/],
  NixOS: [{ without: ['crun'], files: [v2, '/etc/NIXOS'] }, /`nix-env -iA nixos\.crun`$/],
  'cgroup v1 without a runtime': [{ without: ['crun'], files: [] }, /install runc`$/],
  "a machine whose only runtime, Docker's runc, fails": [
    { without: ['crun'], also: ['runc'], files: [], trial: noContainer },
    /\(old\)\. .*install crun`$/,
  ],
  'a kernel without user namespaces': [
    { trial: refusal, settings: { 'user.max_user_namespaces': '0' } },
    /not permitted.*namespaces=15000`$/,
  ],
  'AppArmor with runc alone': [
    { without: ['crun'], also: ['runc'], trial: refusal, settings: appArmor },
    /install crun`[^`]*$/,
  ],
  'AppArmor that refuses crun': [{ trial: refusal, settings: appArmor }, /apparmor_parser.* If that fails, .*userns=0/],
  'an unshare that is refused for no known reason': [{ trial: refusal }, /`sudo` \(root needs a cluster of its own\)$/],
  'a failure that is no refusal': [{ trial: 'ip: unknown command' }, /\(ip: unknown command\)\. Fix that error/],
  'a missing TMPDIR': [
    { trial: "ENOENT: no such file or directory, mkdtemp '/nope/kuorum-try-XXXXXX'", settings: appArmor },
    /^the temporary folder \/nope cannot be written \(ENOENT\)\. Set TMPDIR to a writable folder$/,
  ],
  'a full TMPDIR': [{ trial: 'ENOSPC: no space left on device, write' }, /\(ENOSPC\)\. Set TMPDIR/],
  'root with a read-only /tmp': [
    { trial: "EROFS: read-only file system, mkdtemp '/tmp/kuorum-try-XXXXXX'", isRoot: true },
    /\(EROFS\)\. Set TMPDIR/,
  ],
  'a /tmp that is a bind mount': [
    { trial: 'mount: /opt: mount(2) system call failed: Too many levels of symbolic links.' },
    /Set TMPDIR to a folder outside of bind mounts$/,
  ],
  'too few processes for a node': [{ trial: 'no output', limit: 30 }, /^this user may run only 30 .*`ulimit -u 8192`/],
  'too few processes for a container': [{ trial: noContainer, limit: 60 }, /`ulimit -u 8192`/],
  'root in a container': [{ trial: refusal, isRoot: true }, /`--privileged`$/],
  'a kernel without overlayfs': [
    { trial: { layersError: 'unknown type' } },
    /\(unknown type\)\. Run `sudo modprobe overlay`/,
  ],
  'cgroup v1': [{ trial: unlimited, files: [] }, /^limits of CPU and memory are not enforced, .* cgroup v2/],
  'a user without a session': [{ trial: unlimited }, /enable-linger/],
  'a systemd that delegates only memory': [
    { trial: { unlimited: ['cpu'] } },
    /^limits of CPU are not enforced.*Delegate=/,
  ],
  'a container with cgroup v2': [
    { trial: unlimited, isRoot: true, files: [v2, '/sys/fs/cgroup/cgroup.type'] },
    /has processes/,
  ],
  'Ubuntu without uidmap': [
    { without: ['newuidmap'], trial: { hasUsers: false } },
    /install uidmap`. Then .* images again$/,
  ],
  'a kernel that refuses nft': [
    { trial: { refusedRules: [nftRefuses] } },
    /^NetworkPolicies .*no fib.*install iptables`$/,
  ],
  'a kernel that refuses nft but accepts iptables': [
    { also: ['iptables'], trial: { refusedRules: [nftRefuses] } },
    /^Services use iptables/,
  ],
  'Fedora without script': [{ without: ['script'], files: ['/usr/bin/dnf'] }, /dnf install util-linux-script`$/],
};
for (const [name, [machine, wanted]] of Object.entries(cases)) {
  void t.test(`probeOci gives the expected advice, if any, for ${name}`, async (t) => {
    t.match(await adviceOn(machine), wanted);
  });
}
