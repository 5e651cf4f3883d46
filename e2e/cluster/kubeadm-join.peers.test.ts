/**
 * Follows docs/guides/kubeadm-nodes.md.
 * The node uses the test's network namespace; the control plane has another one, behind a veth pair.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import t from 'tap';
import { parse, stringify } from 'yaml';
import { eventually } from '../../testing/eventually.ts';
import { containerdMissing, podRanges, startContainerd, testImage } from '../../node/kubelet/testing/containerd.ts';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { playSession, sessionOf } from '../testing/documented-session.ts';
import { buildOnce, execute } from '../../testing/local-cluster.ts';
import { isolatedKubeletConfig } from '../testing/modest-kubelet.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';

const timeout = 1_200_000;
t.setTimeout(timeout);
const controlAddress = '192.168.1.10';
const nodeAddress = '192.168.1.11';
const page = readFileSync('docs/guides/kubeadm-nodes.md', 'utf8');

/**
 * The kubelet would set these sysctls for the whole machine. To prevent that, the test bind-mounts plain files over
 * their /proc/sys entries, so that they already appear to have these values.
 */
const sysctls = {
  'vm/overcommit_memory': 1,
  'vm/panic_on_oom': 0,
  'kernel/panic': 10,
  'kernel/panic_on_oops': 1,
  'kernel/keys/root_maxkeys': 1_000_000,
  'kernel/keys/root_maxbytes': 25_000_000,
};

/** Mounts private folders for kubeadm and the kubelet, and adds a veth pair to the network namespace of `pid`. */
const machineScript = (pid: number): string => `set -e
mkdir upper work
mount -t overlay -o lowerdir=/etc,upperdir=upper,workdir=work overlay /etc
for path in /var/lib /var/log /run; do mount -t tmpfs tmpfs $path; done
${Object.entries(sysctls)
  .map(([path, value], i) => `echo ${value} > sysctl${i}; mount --bind sysctl${i} /proc/sys/${path}`)
  .join('\n')}
ip link add eth0 type veth peer name eth0 netns ${pid}
ip address add ${nodeAddress}/24 dev eth0
ip link set eth0 up
ip route add default via ${controlAddress}
nsenter -t ${pid} -n sh -ec 'ip link set lo up; ip address add ${controlAddress}/24 dev eth0; ip link set eth0 up
  ip route add ${podRanges} via ${nodeAddress}; ip route add default via ${nodeAddress}'`;

const server = 'echo serving; echo hello > /tmp/index.html; exec httpd -f -p 8080 -h /tmp';

const skip = containerdMissing() ?? skipUnlessInstalled('kubelet', 'kubeadm', 'kubectl');
if (!hasOwnNetwork) void t.test('a stock kubelet joins', { skip, timeout }, (t) => inOwnNetwork(t, timeout));
else {
  void t.test(
    'a stock kubelet joins with kubeadm, and scheduling, logs, exec and proxy work for its pod',
    { timeout },
    async (t) => {
      const folder = mkdtempSync(join(tmpdir(), 'kuorum-kubeadm-'));
      const control = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec sleep infinity']);
      await once(control.stdout, 'data');
      mkdirSync(join(folder, 'bin'));
      const program = `#!/bin/sh\nexec ${process.execPath} ${join(process.cwd(), 'bin', 'kuorum.mjs')} "$@"\n`;
      writeFileSync(join(folder, 'bin', 'kuorum'), program, { mode: 0o755 });
      const folders = ['kubeadm', 'kubelet'].map((name) => dirname(findPeer(name) ?? ''));
      const PATH = [join(folder, 'bin'), ...folders, process.env['PATH']].join(':');
      const env = { ...buildOnce(), PATH, HOME: folder, KUBECONFIG: join(folder, 'admin.conf') };
      const onNode = (command: string) => execute('sh', ['-c', command], { env, cwd: folder, timeoutMs: 400_000 });
      const onControl = (command: string) =>
        execute('nsenter', ['-t', `${control.pid}`, '-n', 'sh', '-c', command], { env, cwd: folder });
      const output = async (command: string): Promise<string> => {
        const { code, stdout, stderr } = await onNode(command);
        if (code !== 0) throw new Error(`${command}: ${stderr}${stdout}`);
        return stdout;
      };
      await output(machineScript(control.pid ?? 0));
      const containerd = await startContainerd();
      const log = join(folder, 'kubelet.log');
      let kubelet: ReturnType<typeof spawn> | undefined;
      t.teardown(async () => {
        if (!t.passing() && existsSync(log)) t.comment(readFileSync(log, 'utf8').slice(-5000));
        kubelet?.kill('SIGKILL');
        await containerd.close();
        await onControl('kuorum reset');
        control.kill('SIGKILL');
        rmSync(folder, { recursive: true, force: true });
      });

      const [cluster = '', kubeadm = ''] = [...page.matchAll(/```yaml\n([^]*?)```/g)].map(([, text]) => text);
      const documents = kubeadm.split('---\n');
      // enforceNodeAllocatable is `['none']`, because kubeadm would drop an empty list
      const modest = { ...isolatedKubeletConfig, enforceNodeAllocatable: ['none'] };
      const forKubelet = stringify({ ...parse(documents.pop() ?? ''), ...modest });
      writeFileSync(join(folder, 'cluster.yaml'), `${cluster}replicas: 1\ntimeouts: { nodeGracePeriod: 5m }\n`);
      writeFileSync(join(folder, 'kubeadm.yaml'), [...documents, forKubelet].join('---\n'));
      await playSession(t, sessionOf(page), onControl);

      const command = (await output('kubeadm token create --print-join-command')).trim();
      const joined = output(
        `${command} --node-name stock --cri-socket ${containerd.endpoint} --ignore-preflight-errors all`,
      );
      // there is no systemd here, so start the kubelet as its systemd unit would
      const flagsFile = '/var/lib/kubelet/kubeadm-flags.env';
      const written = () => [flagsFile, '/var/lib/kubelet/config.yaml'].every((file) => existsSync(file));
      await Promise.race([joined, eventually('kubeadm has configured the kubelet', written, 300_000)]);
      const flags =
        '--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf';
      const unit = `. ${flagsFile}; exec kubelet ${flags} --config=/var/lib/kubelet/config.yaml $KUBELET_KUBEADM_ARGS`;
      kubelet = spawn('sh', ['-c', unit], { env, stdio: ['ignore', 'ignore', openSync(log, 'w')] });
      t.match(await joined, /This node has joined the cluster/);

      const serving = 'kubectl get csr --field-selector spec.signerName=kubernetes.io/kubelet-serving -o name';
      await eventually('the kubelet asks for a certificate', async () => (await output(serving)) !== '', 300_000);
      await output(`kubectl certificate approve $(${serving})`);
      await output(`kubectl run web --image ${testImage} --image-pull-policy Never -- sh -c '${server}'`);
      await output('kubectl wait --for condition=Ready pod/web --timeout 300s');
      const facts = '{.spec.podCIDR} {.status.nodeInfo.containerRuntimeVersion}';
      t.match(await output(`kubectl get node stock -o jsonpath='${facts}'`), /^10\.244\.\d+\.0\/24 containerd:\/\//);
      await eventually(
        'the pod log is readable',
        async () => (await onNode('kubectl logs web')).stdout === 'serving\n',
        120_000,
      );
      t.equal(await output('kubectl exec web -- cat /tmp/index.html'), 'hello\n');
      t.equal(await output('kubectl get --raw /api/v1/namespaces/default/pods/web:8080/proxy/'), 'hello\n');
      const endpoint =
        "kubectl get endpointslice kubernetes -o jsonpath='{.endpoints[*].addresses[*]}:{.ports[*].port}'";
      t.equal(await output(endpoint), `${controlAddress}:6443`);
    },
  );
}
