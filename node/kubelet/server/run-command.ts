import { answerText, type KubeletRequest } from './kubelet-request.ts';
import { runningIdOf } from './streaming.ts';

const timeoutSeconds = 0;

/** POST /run/NAMESPACE/POD[/UID]/CONTAINER?cmd=…: runs a command in a container, and answers with its output. */
export async function run({ options, request, response, parts, query }: KubeletRequest): Promise<void> {
  if (request.method !== 'POST') {
    answerText(response, 405, '405: Method Not Allowed');
    return;
  }
  const [, namespace = '', podName = ''] = parts;
  const name = parts.at(-1) ?? '';
  const pod = await options.podNamed(namespace, podName);
  if (pod === undefined) {
    answerText(response, 404, 'pod does not exist');
    return;
  }
  const containerId = runningIdOf(pod, name);
  if (containerId === undefined) {
    answerText(response, 500, `container not found (${JSON.stringify(name)})`);
    return;
  }
  const cmd = (query.get('cmd') ?? '').split(' ');
  const answer = await options.cri.call('ExecSync', { containerId, cmd, timeout: timeoutSeconds });
  const output = Buffer.concat([answer.stdout, answer.stderr]);
  if (answer.exitCode === 0) response.writeHead(200, { 'content-type': 'application/json' }).end(output);
  else answerText(response, 500, `command terminated with exit code ${answer.exitCode}: ${output.toString()}`);
}
