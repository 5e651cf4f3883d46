import { once } from 'node:events';
import { request } from 'node:https';
import t from 'tap';
import type { Test } from 'tap';
import { WebSocket } from 'ws';
import { eventually } from '../../testing/eventually.ts';
import { execute, kubectlBinaries, kuorumProgram } from '../../testing/local-cluster.ts';
import { startOneNode, type OneNode } from '../testing/one-node.ts';
import type { KeyPair } from '../../base/crypto/key-pair.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const skip = kubectlBinaries().length === 0 && 'kubectl is not installed';
const shell = (script: string) => ({ name: 'c', image: 'app', command: ['sh', '-c', script] });

void t.test('kubectl logs shows what containers of the embedded runtime print', { skip }, async (t) => {
  const node = await startOneNode(t);
  const { kubectl } = node;
  await node.run('two', { containers: [shell('echo one; echo two; echo three')], restartPolicy: 'Never' });
  await node.run('again', { containers: [shell('echo first; exit 1')] });
  await node.run('mute', { containers: [{ name: 'c', image: 'nginx' }] });
  await node.run('slow', { containers: [shell('echo begun; sleep 2; echo ended')], restartPolicy: 'Never' });
  await node.run('pair', {
    containers: [
      { name: 'a', image: 'x' },
      { name: 'b', image: 'x' },
    ],
  });
  await node.run('stuck', { containers: [{ name: 'c', image: 'x' }], nodeName: '' });
  // on a busy machine the pod may finish before we check
  await node.untilPhase('slow', 'Running', 'Succeeded');

  const followed = await kubectl(['logs', '-f', 'slow']);
  t.equal(followed.stdout, 'begun\nended\n', '-f prints the last line, and ends when the container exits');

  await node.untilPhase('two', 'Succeeded');
  t.equal((await kubectl(['logs', 'two'])).stdout, 'one\ntwo\nthree\n');
  t.strictSame(await overWebSocket(node, 'two', 'binary.k8s.io'), ['', 'one\ntwo\nthree\n']);
  t.strictSame(await overWebSocket(node, 'two', 'base64.binary.k8s.io'), ['', 'b25lCnR3bwp0aHJlZQo=']);
  t.equal((await kubectl(['logs', 'two', '--tail=1'])).stdout, 'three\n');
  t.equal((await kubectl(['logs', 'two', '--limit-bytes=5'])).stdout, 'one\nt');
  t.match((await kubectl(['logs', 'two', '--timestamps', '--tail=1'])).stdout, /^\d{4}-\d\d-\d\dT[\d:.]+Z three\n$/);
  t.equal((await kubectl(['logs', 'two', '--since-time=2099-01-01T00:00:00Z'])).stdout, '');
  await node.untilPhase('mute', 'Running');
  t.match(
    (await kubectl(['logs', 'mute'])).stdout,
    /this container is simulated, no process runs: the entry point of \S*nginx/,
  );
  t.equal((await kubectl(['logs', 'stuck'])).stdout, '', 'an unscheduled pod has an empty log');
  await t.test('kuorum logs merges the logs of pods, and still shows the log of a deleted pod', async (t) => {
    const logs = async (...args: string[]): Promise<string[]> => {
      const { command, args: words, env } = kuorumProgram(['logs', ...args, '--kubeconfig', node.kubeconfig]);
      const { stdout } = await execute(command, words, { env });
      return stdout.trimEnd().split('\n').sort();
    };
    t.strictSame(await logs('^(two|slow)$', '--exclude', 'three'), [
      'slow c begun',
      'slow c ended',
      'two c one',
      'two c two',
    ]);
    await kubectl(['delete', 'pod', 'slow', '--wait']);
    await eventually(
      'its node keeps the log',
      async () => (await logs('pod/slow', '-o', 'raw')).join() === 'begun,ended',
    );
  });
  await t.test('missing pods and containers are reported with Kubernetes’ messages', async (t) => {
    t.match(
      (await kubectl(['logs', 'mute', '--previous'])).stderr,
      /previous terminated container "c" in pod "mute" not found/,
    );
    t.match((await kubectl(['logs', 'mute', '-c', 'x'])).stderr, /container x is not valid for pod mute/);
    t.match(
      await node.admin.request<string>('GET', '/api/v1/namespaces/default/pods/pair/log').catch(String),
      /a container name must be specified for pod pair, choose one of: \[a b\]/,
    );
    t.match((await kubectl(['logs', 'nobody'])).stderr, /\(NotFound\): pods "nobody" not found/);
  });
  await node.untilRestarted('again');
  t.equal((await kubectl(['logs', 'again', '--previous'])).stdout, 'first\n');
  await t.test('the kubelet refuses clients without permission', (t) => unauthorizedClients(t, node));
});

/** Reads a pod's log over WebSocket. Returns the first message, which should be empty, and the rest joined. */
async function overWebSocket({ apiPort, ca }: OneNode, pod: string, protocol: string): Promise<string[]> {
  const url = `wss://127.0.0.1:${apiPort}/api/v1/namespaces/default/pods/${pod}/log`;
  const client = new WebSocket(url, protocol, { ca: ca.cert, ...(await ca.issue('O=system:masters,CN=root')) });
  const messages: string[] = [];
  client.on('message', (data: Buffer) => messages.push(data.toString()));
  await once(client, 'close');
  return [messages[0] ?? 'none', messages.slice(1).join('')];
}

function ask(port: number, path: string, ca: string, identity?: KeyPair): Promise<number> {
  return new Promise((resolve, reject) => {
    const call = request({ host: '127.0.0.1', port, path, ca, ...identity }, (answer) => {
      answer.resume();
      resolve(answer.statusCode ?? 0);
    });
    call.on('error', reject).end();
  });
}

async function unauthorizedClients(t: Test, { kubeletPort, ca }: OneNode): Promise<void> {
  t.equal(await ask(kubeletPort, '/pods', ca.cert), 401, 'no certificate');
  t.equal(await ask(kubeletPort, '/pods', ca.cert, await ca.issue('CN=nobody')), 403, 'no permission');
  t.equal(await ask(kubeletPort, '/pods', ca.cert, await ca.issue('O=system:masters,CN=root')), 200);
  t.equal(await ask(kubeletPort, '/nothing', ca.cert, await ca.issue('O=system:masters,CN=root')), 404);
}
