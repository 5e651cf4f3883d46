/** Follows docs/guides/standard-parts.md: a cluster's data moves to a real etcd, and then to a real kube-apiserver. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { playSession, sessionOf } from '../testing/documented-session.ts';
import { buildOnce, execute, freePortBlock } from '../../testing/local-cluster.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';
import { freePorts } from '../../testing/ports.ts';
import { CertificateFolder } from '../../testing/certificate-folder.ts';

t.setTimeout(1_500_000); // only catches a hang; busy machines are slow

const skip = skipUnlessInstalled(
  'kubectl',
  'etcd-3.7',
  'etcdutl-3.7',
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
);
const folder = mkdtempSync(join(tmpdir(), 'kuorum-external-'));
const port = await freePortBlock(3);
const [clientPort, peerPort] = await freePorts(2);
const page = readFileSync('docs/guides/standard-parts.md', 'utf8')
  .replaceAll('2379', `${clientPort}`)
  .replaceAll('6443', `${port}`);
const blockOf = (language: string, n = 1): string => page.split(`\`\`\`${language}\n`)[n]?.split('```')[0] ?? '';

mkdirSync(join(folder, 'bin'));
const programs = {
  kuorum: `${process.execPath} ${join(process.cwd(), 'bin', 'kuorum.mjs')}`,
  etcdutl: findPeer('etcdutl-3.7'),
};
for (const [name, words] of Object.entries(programs)) {
  writeFileSync(join(folder, 'bin', name), `#!/bin/sh\nexec ${words} "$@"\n`, { mode: 0o755 });
}
const PATH = [join(folder, 'bin'), dirname(findPeer('kube-apiserver') ?? ''), process.env['PATH']].join(':');
const env = { ...buildOnce(), PATH, HOME: folder, KUBECONFIG: join(folder, '.kuorum', 'kubeconfig') };
const run = (command: string) => execute('sh', ['-c', command], { env, cwd: folder });
t.teardown(async () => {
  await run('kuorum reset');
  rmSync(folder, { recursive: true, force: true, maxRetries: 20 });
});

async function output(command: string): Promise<string> {
  const { code, stdout, stderr } = await run(command);
  if (code !== 0) throw new Error(`${command}: ${stderr}${stdout}`);
  return stdout;
}

/** Runs a server until the test ends or the returned function is called. */
function serve(t: Test, command: string): () => Promise<unknown> {
  const child = spawn('sh', ['-c', command], { env, cwd: folder, stdio: 'ignore', detached: true });
  const ended = once(child, 'exit');
  const stop = (): Promise<unknown> => {
    if (child.exitCode === null && child.signalCode === null) process.kill(-(child.pid ?? NaN), 'SIGKILL');
    return ended;
  };
  t.teardown(stop);
  return stop;
}

void t.test('a cluster moves to etcd, and then to kube-apiserver', { skip }, async (t) => {
  const pki = await CertificateFolder.create(join(folder, 'etcd'), 'etcd-ca');
  await pki.issue('server', { commonName: 'etcd', names: ['127.0.0.1'], usages: ['server', 'client'] });
  await pki.issue('client', { commonName: 'client', usages: ['client'] });
  const url = `https://127.0.0.1:${clientPort}`;
  const etcd = (data: string): string =>
    `${findPeer('etcd-3.7')} --data-dir etcd/${data} --listen-client-urls ${url} --advertise-client-urls ${url} ` +
    `--listen-peer-urls http://127.0.0.1:${peerPort} ${pki.memberFlags('server').slice(0, 4).join(' ')}`;
  const file = join(folder, 'cluster.yaml');
  writeFileSync(
    file,
    `replicas: 1\nport: ${port}\nnodes: { count: 1, runtime: simulated }\ntimeouts: { lease: 60s }\n`,
  );
  await output('kuorum up --detach && kubectl create deployment web --image nginx');
  const token = (await output('kubectl create token default')).trim();

  const [save, down, restore, ...start] = sessionOf(page);
  await playSession(t, [save!, down!, restore!], run);
  appendFileSync(file, blockOf('yaml'));
  t.match((await run('kuorum up --detach')).stderr, /no etcd of store.endpoints answers:\n.*ECONNREFUSED/);
  const answers = () =>
    execute('curl', ['-s', '--cacert', 'ca.crt', '--cert', 'client.crt', '--key', 'client.key', `${url}/health`], {
      cwd: pki.folder,
    });
  const untilHealthy = () =>
    eventually('etcd is healthy', async () => (await answers()).stdout.includes('"true"'), 240_000);
  const stopEmpty = serve(t, etcd('empty'));
  await untilHealthy();
  t.match((await run('kuorum up --detach')).stderr, /has no data of this cluster/);
  await stopEmpty();
  const stopEtcd = serve(t, etcd('data'));
  await untilHealthy();
  await playSession(t, start, run);
  await output(
    'kubectl scale deployment web --replicas 2 && kubectl wait deployment web --for jsonpath={.status.readyReplicas}=2 --timeout 200s',
  );

  await stopEtcd();
  for (const command of ['status', 'doctor', 'why']) {
    const { stdout, stderr } = await run(`kuorum ${command}`);
    t.match(stdout + stderr, /no etcd of store.endpoints answers: .*ECONNREFUSED/, command);
  }
  serve(t, etcd('data'));
  await eventually('the API serves again', async () => (await run('kuorum why')).code !== 2, 240_000);

  for (const command of [
    'backup --once --to b',
    'restore cluster.db',
    'replace 1',
    'recover',
    'verify',
    'kill leader',
  ]) {
    t.match(
      await run(`kuorum ${command}`),
      { code: 1, stderr: /needs Kuorum's own store, and this cluster runs on the etcd/ },
      command,
    );
  }
  await output('kuorum scale --replicas 3 && kuorum stop replica-1 && kuorum stop replica-2');
  await output('kubectl create configmap through-the-third --from-literal a=1 && kuorum down');

  appendFileSync(file, blockOf('yaml', 2));
  await output('kuorum up --detach');
  const real = '--kubeconfig .kuorum/kubeconfig --leader-elect=false --secure-port 0';
  const keys = '--service-account-private-key-file .kuorum/pki/sa.key --root-ca-file .kuorum/pki/ca.crt';
  const stopReal = serve(t, `kube-scheduler ${real} & kube-controller-manager ${real} ${keys}`);
  await output('kubectl create deployment real --image nginx && kubectl create service loadbalancer real --tcp 80');
  await output('kubectl rollout status deployment real --timeout 200s');
  await output('kubectl wait service real --for jsonpath={.status.loadBalancer.ingress} --timeout 200s');
  await stopReal();
  await output('kuorum down');

  serve(t, blockOf('sh'));
  await eventually('kube-apiserver is ready', async () => (await run('kubectl get --raw /readyz')).code === 0, 600_000);
  t.notMatch(await output('kubectl get --raw /version'), /kuorum/i);
  t.match(await output('kubectl get deployments,pods,nodes,configmaps'), /web +2\/2[^]*node-1[^]*through-the-third/);
  await output(
    'kubectl get -A "$(kubectl api-resources --verbs list -o name | grep -v componentstatuses | paste -sd,)" > /dev/null',
  );
  await output('kubectl label deployment web moved=yes');
  const asAccount = `kubectl --kubeconfig /dev/null --server https://127.0.0.1:${port} --certificate-authority .kuorum/pki/ca.crt --token ${token}`;
  t.match(await output(`${asAccount} auth whoami`), /system:serviceaccount:default:default/);
});
