/** Handles pods/exec, attach and portforward: authorizes the request, and then connects the client to the kubelet. */
import { createWebSocketStream } from 'ws';
import { newBadRequest, newInternalError } from '../../api/meta/status.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { joinStreams, type UpgradeRequest, type Upgraded } from '../../base/http/upgrade-tunnel.ts';
import { messageOf } from '../../base/message-of.ts';
import type { Egress } from '../egress/egress.ts';
import { admitConnect } from '../endpoints/admit-connect.ts';
import type { ResourceRequest, VerbHandler } from '../endpoints/resource-request.ts';
import { channel, ChannelSocket } from '../../base/http/channel-socket.ts';
import { ExecTranslator } from '../streams/exec-translator.ts';
import { passUpgrade } from '../streams/pass-upgrade.ts';
import { kubeletQuery, streamOptionsOf, type StreamOptions } from '../streams/stream-options.ts';
import {
  acceptWebSocket,
  offeredProtocols,
  remoteCommandProtocol,
  tunnelled,
  tunnelProtocol,
} from '../streams/web-sockets.ts';
import { chosenContainer } from './pod-container.ts';
import { beginningOf, kubeletsOf, podOf } from './pod-log.ts';
import { hostPort } from '../../base/net/host-port.ts';

const answerTimeoutMs = 30_000;
const refusalBytesMax = 8 * 1024;

type Target = Omit<UpgradeRequest, 'method' | 'headers'>;

/** Requires the verb `create` even for a WebSocket's GET, because it can run commands (since Kubernetes 1.35). */
async function mayCreate({ ctx, services }: ResourceRequest): Promise<void> {
  if (ctx.info.verb !== 'create') await services.authorize(ctx, 'create');
}

async function targetOf(request: ResourceRequest, path: string, pod: Pod): Promise<Target> {
  const nodeName = pod.spec?.nodeName;
  if (!nodeName) throw newBadRequest(`pod ${request.ctx.info.name} does not have a host assigned`);
  const kubelets = kubeletsOf(request);
  const { host, port } = await kubelets.locate(nodeName);
  return {
    url: new URL(`https://${hostPort(host, port)}${path}`),
    tls: kubelets.tls(),
    timeoutMs: answerTimeoutMs,
    signal: request.ctx.signal,
  };
}

const command =
  (what: 'exec' | 'attach'): VerbHandler =>
  async (request) => {
    const { ctx } = request;
    await mayCreate(request);
    const { namespace, name } = ctx.info;
    const kind = what === 'exec' ? 'PodExecOptions' : 'PodAttachOptions';
    const options = await admitConnect(request, kind, streamOptionsOf(ctx.query));
    const pod = await podOf(request);
    const container = chosenContainer(pod, options.container);
    const path = `/${what}/${namespace}/${name}/${container}?${kubeletQuery(options)}`;
    const target = await targetOf(request, path, pod);
    if (ctx.upgrade === undefined) throw newBadRequest('Upgrade request required');
    if (offeredProtocols(ctx)?.includes(remoteCommandProtocol) === true) await translate(request, target, options);
    else await passUpgrade(ctx, request.services.egress, target);
  };

export const podExec = command('exec');
export const podAttach = command('attach');

/** Translates between the client's WebSocket and the kubelet's SPDY. Errors go to the client's error channel. */
async function translate({ ctx, services }: ResourceRequest, target: Target, options: StreamOptions): Promise<void> {
  const client = await acceptWebSocket(ctx, remoteCommandProtocol);
  const closed = new Promise((resolve) => client.once('close', resolve));
  const first = options.stdout ? channel.stdout : options.stderr ? channel.stderr : channel.error;
  client.send(Buffer.from([first])); // signals that the connection is open
  client.pause();
  try {
    const { socket, head } = await dialSpdy(services.egress, target, 'v4.channel.k8s.io');
    new ExecTranslator(client, socket, head, options).start();
    client.resume();
  } catch (error) {
    const channels = new ChannelSocket(client, () => {});
    const { status } = newInternalError(messageOf(error));
    channels.send(channel.error, Buffer.from(JSON.stringify(status)), () => channels.close());
    client.resume();
  }
  await closed;
}

async function dialSpdy(egress: Egress, target: Target, protocol: string): Promise<Upgraded> {
  const headers = {
    connection: 'Upgrade',
    upgrade: 'SPDY/3.1',
    'x-stream-protocol-version': protocol,
    'content-length': '0',
  };
  const answer = await egress.dialUpgrade({ ...target, method: 'POST', headers });
  if (answer.kind === 'upgraded') return answer;
  const text = await beginningOf(answer.body, refusalBytesMax);
  throw new Error(`unable to upgrade connection: ${text.trim()}`);
}

/**
 * Handles pods/portforward. Old WebSocket clients list the ports in the query; other clients name the port in each
 * stream.
 */
export const podPortForward: VerbHandler = async (request) => {
  const { ctx } = request;
  await mayCreate(request);
  const { namespace, name } = ctx.info;
  const asked = ctx.query
    .getAll('ports')
    .flatMap((each) => each.split(','))
    .filter(Boolean);
  if (!asked.every((port) => /^\d+$/.test(port) && Number(port) <= 65_535))
    throw newBadRequest('ports must be numbers up to 65535');
  const options = await admitConnect(request, 'PodPortForwardOptions', { ports: asked.map(Number) });
  const pod = await podOf(request);
  const ports = options.ports.join(',');
  const query = ports === '' ? '' : `?${new URLSearchParams({ port: ports }).toString()}`;
  const path = `/portForward/${namespace}/${name}${query}`;
  const target = await targetOf(request, path, pod);
  if (ctx.upgrade === undefined) throw newBadRequest('Upgrade request required');
  const protocol = tunnelProtocol(offeredProtocols(ctx) ?? []);
  if (protocol === undefined) await passUpgrade(ctx, request.services.egress, target);
  else await tunnel(request, target, protocol);
};

/** Unpacks SPDY from WebSocket messages and forwards it unchanged. */
async function tunnel({ ctx, services }: ResourceRequest, target: Target, protocol: string): Promise<void> {
  const upstream = await dialSpdy(services.egress, target, tunnelled(protocol)).catch((error: unknown) => {
    throw newInternalError(messageOf(error));
  });
  try {
    const client = await acceptWebSocket(ctx, protocol);
    if (upstream.socket.destroyed) {
      client.terminate(); // the kubelet has already disconnected, so no close event will follow
      return;
    }
    const stream = createWebSocketStream(client);
    if (upstream.head.length > 0) stream.write(upstream.head);
    await joinStreams(stream, upstream.socket);
  } finally {
    upstream.socket.destroy();
  }
}
