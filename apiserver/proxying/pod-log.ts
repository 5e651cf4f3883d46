import { genericStatus } from '../egress/generic-status.ts';
import {
  newBadRequest,
  newInternalError,
  newNotFound,
  newServiceUnavailable,
  StatusError,
} from '../../api/meta/status.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { groupResourceOf, keyOf } from '../registry/resource-names.ts';
import { type ResourceRequest } from '../endpoints/resource-request.ts';
import { copyBody } from '../request/reply.ts';
import { offeredProtocols, sendOverWebSocket } from '../streams/web-sockets.ts';
import type { KubeletConnections } from '../kubelet/kubelet-connections.ts';
import { logQueryOf } from './log-query.ts';
import { chosenContainer } from './pod-container.ts';

/** how much of a kubelet's error response is read */
const errorBytesMax = 50_000;

export async function podOf({ ctx, entry, storage }: ResourceRequest, name = ctx.info.name): Promise<Pod> {
  const found = await storage.store.read(keyOf(entry, storage.prefix, ctx.info.namespace, name));
  if (found === undefined) throw newNotFound(groupResourceOf(entry), name);
  return found.object;
}

/** Returns the connections to kubelets. Throws 503 if this server has none. */
export function kubeletsOf({ services }: ResourceRequest): KubeletConnections {
  if (services.kubelets === undefined) throw newServiceUnavailable('this server has no client for kubelets');
  return services.kubelets;
}

/** Handles GET of pods/log by streaming the kubelet's response. */
export async function podLog(request: ResourceRequest): Promise<void> {
  const { ctx } = request;
  const { namespace, name } = ctx.info;
  const query = logQueryOf(ctx.query, name);
  const pod = await podOf(request);
  const container = chosenContainer(pod, query.container);
  const nodeName = pod.spec?.nodeName ?? '';
  if (nodeName === '') {
    ctx.reply.send(204, 'text/plain', ''); // the pod has no node yet, so there are no logs
    return;
  }
  const kubelets = kubeletsOf(request);
  const path = `/containerLogs/${namespace}/${name}/${container}`;
  const answer = await kubelets.ask(await kubelets.locate(nodeName), `${path}?${query.params.toString()}`, {
    signal: ctx.signal,
    unchecked: query.insecureSkipTlsVerifyBackend,
  });
  if (answer.statusCode < 200 || answer.statusCode > 206) {
    throw refusal(answer.statusCode, await beginningOf(answer.body, errorBytesMax), name);
  }
  const offered = offeredProtocols(ctx);
  if (offered !== undefined) {
    await sendOverWebSocket(ctx, offered, answer.body as AsyncIterable<Uint8Array>);
    return;
  }
  const stream = ctx.reply.stream(200, 'text/plain');
  try {
    await copyBody(answer.body, stream);
  } catch (error) {
    // the headers are already sent, so just end the response
    if (!ctx.signal.aborted)
      request.services.log.warn({ err: error, pod: name }, 'a kubelet closed a log stream early');
  }
  stream.end();
}

/** Reads the start of a kubelet's error response. */
export async function beginningOf(body: AsyncIterable<Uint8Array>, bytesMax: number): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes >= bytesMax) break;
  }
  return Buffer.concat(chunks).toString('utf8', 0, bytesMax);
}

/** Converts a kubelet's error as kube-apiserver does. */
function refusal(code: number, text: string, name: string): StatusError {
  if (code === 500) return newInternalError(text);
  if (code === 400) return newBadRequest(text);
  const [reason, why] = genericStatus(code, text);
  // the space after `(` is intended: kube-apiserver's message has an empty verb there
  const message = `${why} ( pods/log ${name})`;
  return new StatusError(code, reason, message, { name, kind: 'pods/log' });
}
