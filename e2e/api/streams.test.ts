/** exec, attach and port-forward through the API server and the kubelet, with both protocols that kubectl uses. */
import t from 'tap';
import type { Test } from 'tap';
import { containerdMissing, startContainerd, testImage } from '../../node/kubelet/testing/containerd.ts';
import { kubectlBinaries } from '../../testing/local-cluster.ts';
import { startOneNode, type OneNode } from '../testing/one-node.ts';
import { LoggedProcess } from '../../testing/logged-process.ts';
import { sendRequest } from '../testing/send-request.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const noKubectl = kubectlBinaries().length === 0 && 'kubectl is not installed';

/** kubectl speaks WebSocket since 1.31, and SPDY before. */
const transports: readonly (readonly [name: string, env: Readonly<Record<string, string>>])[] = [
  ['WebSocket', { KUBECTL_REMOTE_COMMAND_WEBSOCKETS: 'true', KUBECTL_PORT_FORWARD_WEBSOCKETS: 'true' }],
  ['SPDY', { KUBECTL_REMOTE_COMMAND_WEBSOCKETS: 'false', KUBECTL_PORT_FORWARD_WEBSOCKETS: 'false' }],
];

/** Longer than the 16 KiB that Node.js allows for request headers by default. */
const longerThanNodesHeaders = 'a'.repeat(20_000);

void t.test('exec on the embedded runtime fails, and the error says why', { skip: noKubectl }, async (t) => {
  const node = await startOneNode(t);
  await node.run('web', {});
  await node.untilPhase('web', 'Running');
  for (const [name, env] of transports) {
    const exec = await node.kubectl(['exec', 'web', '--', 'echo', longerThanNodesHeaders], '', env);
    t.match(
      exec,
      { code: 1, stderr: /exec is not supported, as the embedded runtime simulates containers and runs nothing/ },
      name,
    );
    const missing = await node.kubectl(['exec', 'web', '-c', 'x', '--', 'ls'], '', env);
    t.match(missing, { code: 1, stderr: /container x is not valid for pod web/ }, name);
  }
  for (const [name, env] of transports) {
    // if kubectl cannot attach, it prints the logs instead; it then exits with 0 because the log stream ends
    t.match(
      await node.kubectl(['debug', '-it', 'web', '--image=busybox'], '', env),
      { code: 0, stdout: /this container is simulated, no process runs/, stderr: /attach is not supported/ },
      `debug over ${name}`,
    );
  }
  await t.rejects(node.admin.request('POST', '/api/v1/namespaces/default/pods/web/exec?command=ls&stdout=true'), {
    code: 400,
    message: 'Upgrade request required',
  });
  await t.test('exec over a WebSocket requires the verb create', (t) => onlyGet(t, node));
});

async function onlyGet(t: Test, node: OneNode): Promise<void> {
  const role = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name: 'looker' } };
  const rules = [{ apiGroups: [''], resources: ['pods', 'pods/exec'], verbs: ['get'] }];
  await node.admin.request('POST', '/apis/rbac.authorization.k8s.io/v1/clusterroles', { ...role, rules });
  await node.admin.request('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name: 'looker' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'looker' },
    subjects: [{ kind: 'User', apiGroup: 'rbac.authorization.k8s.io', name: 'looker' }],
  });
  const answer = await node.kubectl(['exec', 'web', '--as=looker', '--', 'ls'], '', transports[0]?.[1]);
  t.match(answer, { code: 1, stderr: /User "looker" cannot create resource "pods\/exec"/ });
}

const skip = noKubectl || (containerdMissing() ?? false);
void t.test('exec, attach and port-forward work with containers of containerd', { skip }, async (t) => {
  const containerd = await startContainerd();
  t.teardown(() => containerd.close());
  const node = await startOneNode(t, containerd.endpoint);
  const script = 'mkdir -p /www && echo it works > /www/index.html && exec httpd -f -p 8080 -h /www';
  const web = { name: 'c', image: testImage, imagePullPolicy: 'Never', command: ['sh', '-c', script] };
  await node.run('web', { containers: [web] });
  const echo = { ...web, command: ['sh', '-c', 'while read line; do echo "got $line"; done'], stdin: true };
  await node.run('echo', { containers: [echo] });
  await node.untilPhase('web', 'Running');
  await node.untilPhase('echo', 'Running');
  for (const [name, env] of transports) {
    await t.test(name, async (t) => {
      const { kubectl } = node;
      t.match(await kubectl(['exec', 'web', '--', 'sh', '-c', 'echo out; echo err >&2'], '', env), {
        code: 0,
        stdout: 'out\n',
        stderr: 'err\n',
      });
      const failed = await kubectl(['exec', 'web', '--', 'sh', '-c', 'exit 3'], '', env);
      t.match(failed, { code: 3, stderr: /command terminated with exit code 3/ });
      const text = 'x'.repeat(200_000);
      t.equal(
        (await kubectl(['exec', '-i', 'web', '--', 'cat'], text, env)).stdout,
        text,
        'stdin and EOF are forwarded',
      );
      t.match((await kubectl(['exec', 'web', '--', 'nothing'], '', env)).stderr, /executable file not found/);
      t.match(await attached(node, env), /got hello/);
      const debug = ['debug', '-i', 'web', `--image=${testImage}`, '--image-pull-policy=Never', '--target=c'];
      const script = 'while read word; do echo "$word: $(cat /proc/1/cmdline)"; done';
      t.match(await typed(node, [...debug, '--', 'sh', '-c', script], env), /hello: httpd/, 'PID 1 is the target');
      t.equal(await forwarded(node, env), 'it works\n');
    });
  }
});

const attached = (node: OneNode, env: Readonly<Record<string, string>>): Promise<string> =>
  typed(node, ['attach', '-i', 'echo'], env);

/** Runs kubectl and writes `hello` to its stdin. Closes stdin only after the reply, as kubectl detaches at EOF. */
async function typed(
  { kubeconfig }: OneNode,
  args: readonly string[],
  env: Readonly<Record<string, string>>,
): Promise<string> {
  const kubectl = new LoggedProcess('kubectl', args, { env: { ...env, KUBECONFIG: kubeconfig }, input: 'hello\n' });
  await kubectl.printed(/hello/).finally(() => kubectl.child.stdin?.end());
  await kubectl.exit();
  return kubectl.log();
}

async function forwarded({ kubeconfig }: OneNode, env: Readonly<Record<string, string>>): Promise<string> {
  const args = ['port-forward', 'pod/web', ':8080', '--address=127.0.0.1'];
  const kubectl = new LoggedProcess('kubectl', args, { env: { ...env, KUBECONFIG: kubeconfig } });
  const address = /127\.0\.0\.1:\d+(?= -> 8080)/;
  await kubectl.untilReady('kubectl port-forward', () => address.test(kubectl.log()));
  try {
    return (await sendRequest(`http://${address.exec(kubectl.log())?.[0]}/`)).text;
  } finally {
    await kubectl.exit('SIGTERM');
  }
}
