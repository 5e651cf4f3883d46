import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FastifyInstance } from 'fastify';
import { withoutBrackets, hostPort } from '../../../base/net/host-port.ts';
import type { Log } from '../../../base/log.ts';
import { type MemberPlatform, systemMemberPlatform } from '../member/member-platform.ts';
import { openRaftNode, type RaftNodeHooks } from '../../../raft/runtime/node.ts';
import type { RaftNode, RaftNodeOptions } from '../../../raft/runtime/types.ts';
import { exportAsEtcdLog } from '../backup/etcd-log-export.ts';
import type { StoreStateMachine } from '../state-machine/store-state-machine.ts';
import { UserError } from '../../../base/user-error.ts';
import { type FaultPoint, faultPointNames, FaultPoints } from './fault-points.ts';
import { faultyBackend } from './faulty-backend.ts';
import { withHeldWatches } from './held-watches.ts';

const bodyBytesMax = 4096;

type Point = { Params: { name: FaultPoint }; Body: string | undefined };

/** Adds the HTTP routes of gofail, the fault injection library that etcd uses. */
function route(app: FastifyInstance, points: FaultPoints): void {
  app.removeAllContentTypeParsers();
  app.addContentTypeParser('*', { parseAs: 'string' }, (_request, text, done) => done(null, text));
  app.setErrorHandler((error: Error, _request, reply) => reply.code(400).send(`${error.message}\n`));
  app.setNotFoundHandler((_request, reply) => reply.code(405).send('GET /, or GET, PUT or DELETE /NAME\n'));
  app.addHook<{ Params: { name?: string } }>('onRequest', async ({ params: { name } }, reply) => {
    if (name && !FaultPoints.isPoint(name)) await reply.code(404).send(`no fault point ${name}; GET / lists them\n`);
  });
  app.get('/', () => faultPointNames.map((name) => `${name}=${points.termOf(name)}\n`).join(''));
  app.get<Point>('/:name', ({ params }) => points.termOf(params.name));
  app.get<Point>('/:name/count', ({ params }) => String(points.hitsOf(params.name)));
  app.put<Point>('/:name', ({ params, body = '' }, reply) => {
    points.arm(params.name, body);
    return reply.code(204).send();
  });
  app.delete<Point>('/:name', ({ params }, reply) => {
    points.disarm(params.name);
    return reply.code(204).send();
  });
}

/** Listens on `address` (`host:port`). Port 0 means any free port. */
export async function serveFaultPoints(points: FaultPoints, address: string): Promise<Server> {
  const [, host = '', port] = /^(.+):(\d+)$/.exec(address) ?? [];
  if (port === undefined) throw new UserError(`GOFAIL_HTTP: "${address}" is not host:port`);
  const { default: fastify } = await import('fastify');
  const app = fastify({ bodyLimit: bodyBytesMax, keepAliveTimeout: 5000 });
  route(app, points);
  await app.listen({ host: withoutBrackets(host), port: Number(port) }).catch((error: Error) => {
    throw new UserError(`GOFAIL_HTTP: ${error.message}`);
  });
  return app.server.unref();
}

export const addressFile = 'fault-points.addr';

/**
 * Returns a store member's I/O layer, with fault injection. With `GOFAIL_HTTP=host:port` it serves the fault
 * points, and writes the bound address to `<dataDir>/fault-points.addr` (use port 0 if several processes inherit the
 * variable). While `isCutOff` returns true, the member gets no messages from the others and sends none.
 */
export async function memberPlatformWithFaults(
  dataDir: () => string,
  log: Log,
  isCutOff: () => boolean = () => false,
): Promise<MemberPlatform> {
  const address = process.env['GOFAIL_HTTP'];
  const openRaft = (options: RaftNodeOptions, hooks?: RaftNodeHooks): Promise<RaftNode> => {
    if (process.env['KUORUM_EXPORT_ETCD_WAL']) exportAsEtcdLog(options.stateMachine as StoreStateMachine, dataDir());
    return openRaftNode(options, { ...hooks, dropMessage: isCutOff });
  };
  if (address === undefined || address === '') return { ...systemMemberPlatform, openRaft };
  const points = new FaultPoints({ log });
  const server = await serveFaultPoints(points, address);
  const { address: host, port } = server.address() as AddressInfo;
  log.warn({ address: hostPort(host, port) }, 'fault injection is enabled over HTTP; use this only for tests');
  return {
    ...systemMemberPlatform,
    openRaft: (options) => openRaft(options, { faultPoint: points.reach }),
    serve: (options) =>
      systemMemberPlatform.serve({ ...options, methods: withHeldWatches(options.methods, points.reach) }),
    openBackend: async (dir, backendLog) => {
      const backend = await systemMemberPlatform.openBackend(dir, backendLog);
      writeFileSync(join(dataDir(), addressFile), `${hostPort(host, port)}\n`);
      return faultyBackend(backend, points.reach);
    },
  };
}
