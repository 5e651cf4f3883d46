/** Serves exec, attach and portForward: asks the runtime for a streaming URL, and proxies the client to that URL. */
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { allContainers } from '../../../api/pods/containers.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { dialUpgrade, joinStreams, upgradeHead, upgradeHeaders } from '../../../base/http/upgrade-tunnel.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import { sandboxState } from '../../cri/types.ts';
import { podLabels } from '../plan/observed-pod.ts';
import { type KubeletRequest, type ServedNode, answerText } from './kubelet-request.ts';
import { containerStatusOf, runtimeIdOf } from './log-container.ts';

const runtimeTimeoutMs = 30_000;

/** The HTTP status for each gRPC error code, as in cri-streaming. All other errors get 500. */
const httpCodes: Readonly<Record<number, number>> = {
  [grpcCode.notFound]: 404,
  [grpcCode.resourceExhausted]: 429,
};

class StreamingError extends Error {
  override name = 'StreamingError';
  readonly code: number;
  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

const isOn = (query: URLSearchParams, name: string): boolean => query.get(name) === '1' || query.get(name) === 'true';

async function podOf(node: ServedNode, [, namespace = '', name = '']: readonly string[]): Promise<Pod> {
  const pod = await node.podNamed(namespace, name);
  if (pod === undefined) throw new StreamingError(404, 'pod does not exist');
  return pod;
}

/** Returns the runtime's id of a container. Undefined unless the container is running. */
export function runningIdOf(pod: Pod, name: string): string | undefined {
  const { state, lastState, containerID } = containerStatusOf(pod, name) ?? {};
  // during its postStart hook, a container runs although its status says that it waits
  const isStarting = state?.waiting !== undefined && containerID !== lastState?.terminated?.containerID;
  return containerID && (state?.running || isStarting) ? runtimeIdOf(containerID) : undefined;
}

interface Streams {
  readonly stdin: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly tty: boolean;
}

function streamsOf(query: URLSearchParams): Streams {
  const tty = isOn(query, 'tty');
  const streams = {
    stdin: isOn(query, 'input'),
    stdout: isOn(query, 'output'),
    stderr: isOn(query, 'error') && !tty, // a terminal has only one output
    tty,
  };
  if (!streams.stdin && !streams.stdout && !streams.stderr) {
    throw new StreamingError(400, 'you must specify at least 1 of stdin, stdout, stderr');
  }
  return streams;
}

type Opener = (request: Pick<KubeletRequest, 'options' | 'parts' | 'query'>) => Promise<string>;

const openExec: Opener = async ({ options, parts, query }) => {
  const streams = streamsOf(query);
  const name = parts[3] ?? '';
  const containerId = runningIdOf(await podOf(options, parts), name);
  if (containerId === undefined) throw new StreamingError(500, `container not found (${JSON.stringify(name)})`);
  return (await options.cri.call('Exec', { containerId, cmd: query.getAll('command'), ...streams })).url;
};

const openAttach: Opener = async ({ options, parts, query }) => {
  const pod = await podOf(options, parts);
  const name = parts[3] ?? '';
  const containerId = runningIdOf(pod, name);
  if (containerId === undefined) {
    const full = `${pod.metadata?.name}_${pod.metadata?.namespace}`;
    throw new StreamingError(500, `container ${name} not found in pod ${full}`);
  }
  // the container's spec, not the request, decides whether its process has a terminal
  const tty = allContainers(pod).find((each) => each.name === name)?.tty === true;
  const streams = { ...streamsOf(query), tty };
  const request = { containerId, ...streams, stderr: streams.stderr && !tty };
  return (await options.cri.call('Attach', request)).url;
};

const openPortForward: Opener = async ({ options, parts, query }) => {
  const { metadata } = await podOf(options, parts);
  const filter = { labelSelector: { [podLabels.uid]: metadata?.uid ?? '' }, state: { state: sandboxState.ready } };
  const [sandbox] = (await options.cri.call('ListPodSandbox', { filter })).items;
  if (sandbox === undefined) {
    throw new StreamingError(500, `pod not found (${JSON.stringify(`${metadata?.name}_${metadata?.namespace}`)})`);
  }
  const port = query.getAll('port').flatMap((list) => list.split(',').map(Number));
  if (!port.every((each) => Number.isInteger(each) && each > 0 && each < 65_536)) {
    throw new StreamingError(400, 'each port must be a number from 1 to 65535');
  }
  return (await options.cri.call('PortForward', { podSandboxId: sandbox.id, port })).url;
};

/** The functions that get a streaming URL from the runtime, by the first segment of the request's path. */
export const streamOpeners: ReadonlyMap<string, Opener> = new Map([
  ['exec', openExec],
  ['attach', openAttach],
  ['portForward', openPortForward],
]);

/** Returns the runtime's streaming URL. On failure, sends the error to the client and returns undefined. */
async function urlOf(open: Opener, request: KubeletRequest): Promise<string | undefined> {
  try {
    return await open(request);
  } catch (error) {
    const code =
      error instanceof GrpcError ? httpCodes[error.code] : error instanceof StreamingError ? error.code : 500;
    answerText(request.response, code ?? 500, messageOf(error));
    return undefined;
  }
}

/** Connects the client with the runtime. Both speak SPDY or WebSocket, so all bytes pass unchanged. */
export async function stream(open: Opener, request: KubeletRequest, socket: Socket, head: Buffer): Promise<void> {
  const url = await urlOf(open, request);
  if (url === undefined) return;
  const answer = await dialUpgrade({
    url: new URL(url),
    method: request.request.method ?? 'POST',
    headers: upgradeHeaders(request.request.rawHeaders),
    timeoutMs: runtimeTimeoutMs,
  });
  if (answer.kind === 'answered') {
    request.response.writeHead(answer.code, { 'content-type': answer.headers['content-type'] ?? 'text/plain' });
    // if one side disconnects, close the other one, too
    pipeline(answer.body, request.response, () => {});
    return;
  }
  if (socket.destroyed) {
    answer.socket.destroy(); // the client has already disconnected, so no event will close this connection
    return;
  }
  request.response.detachSocket(socket);
  socket.write(upgradeHead(answer.answer));
  if (answer.head.length > 0) socket.write(answer.head);
  if (head.length > 0) answer.socket.write(head);
  await joinStreams(socket, answer.socket);
}
