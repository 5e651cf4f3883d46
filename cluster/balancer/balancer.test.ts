import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import type { Test } from 'tap';
import { sleep } from '../../base/clock.ts';
import { TestCa } from '../../testing/certificates.ts';
import { silentLog } from '../../base/log.ts';
import { connectUnix } from '../../base/net/unix-socket.ts';
import { eventually } from '../../testing/eventually.ts';
import { processStateOf } from '../../base/system/process-table.ts';
import { startBalancer } from './balancer.ts';

const timeoutMs = 60_000;
/** long enough for a busy server to miss several pings */
const longMs = 2000;
const folder = mkdtempSync(join(tmpdir(), 'kuorum-front-'));
t.teardown(() => rmSync(folder, { recursive: true, force: true }));
/** servers stay busy until this file exists */
const enough = join(folder, 'enough');
const ca = await TestCa.make();
const tls = await ca.issue('CN=server');

interface Server {
  readonly port: number;
  readonly process: ChildProcess;
}

async function startServer(t: Test): Promise<Server> {
  const child = fork(fileURLToPath(new URL('testing/busy-server.mjs', import.meta.url)), [enough], { execArgv: [] });
  t.teardown(() => child.kill('SIGKILL'));
  child.send(tls);
  const [port] = (await once(child, 'message')) as [number];
  return { port, process: child };
}

interface Answer {
  readonly body: string;
  readonly bytes: number;
}

/** Sends a GET over the agent's single connection. Rejects if the connection is cut. */
function get(port: number, path: string, agent: Agent): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const sent = request({ host: '127.0.0.1', port, path, ca: ca.cert, agent }, (answer) => {
      let body = '';
      let bytes = 0;
      answer.on('data', (chunk: Buffer) => {
        bytes += chunk.length;
        if (body.length < 100) body += chunk.toString('latin1', 0, 100);
      });
      answer.on('end', () => resolve({ body, bytes }));
      answer.on('error', reject);
    });
    sent.on('error', reject);
    sent.end();
  });
}

async function start(t: Test) {
  const servers = [await startServer(t), await startServer(t)];
  const backends = servers.map(({ port, process: { pid } }) => ({
    port,
    isPaused: () => processStateOf(pid ?? 0) === 'paused',
    runs: () => processStateOf(pid ?? 0) === 'running',
  }));
  const socket = join(folder, 'front.sock');
  const balancer = await startBalancer({
    host: '127.0.0.1',
    port: 0,
    socket,
    backends: () => backends,
    ca: ca.cert,
    log: silentLog,
  });
  t.teardown(() => balancer.stop());
  const connection = (): Agent => {
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    t.teardown(() => agent.destroy());
    return agent;
  };
  const ask = async (path: string, agent: Agent): Promise<Answer> => get(balancer.port, path, agent);
  const serverOf = async (agent: Agent): Promise<Server> => {
    const { body } = await ask('/pid', agent);
    return servers.find(({ process: { pid } }) => String(pid) === body)!;
  };
  /** returns a connection to each server, in the order of the servers */
  const spread = async (): Promise<[Agent, Agent]> => {
    const found = new Map<Server, Agent>();
    await eventually(
      'both servers get connections',
      async () => {
        const agent = connection();
        found.set(await serverOf(agent), agent);
        return found.size === 2;
      },
      timeoutMs,
    );
    return [found.get(servers[0]!)!, found.get(servers[1]!)!];
  };
  return { servers: servers as [Server, Server], connection, ask, serverOf, spread, socket };
}

void t.test(
  'the balancer keeps connections to an API server that is busy for seconds, and sends new ones elsewhere',
  async (t) => {
    const { servers, connection, ask, serverOf, spread } = await start(t);
    const [busy] = await spread();
    const answer = ask('/compute', busy);
    await eventually(
      'new connections go elsewhere',
      async () => {
        const places = [await serverOf(connection()), await serverOf(connection())];
        return places.every((place) => place === servers[1]);
      },
      timeoutMs,
    );
    await sleep(longMs);
    writeFileSync(enough, '');
    t.equal((await answer).body, 'computed');
    t.equal(await serverOf(busy), servers[0], 'the old connection still works');
  },
);

void t.test('the balancer cuts a connection to a paused API server only if a request is pending', async (t) => {
  const { servers, connection, ask, serverOf, spread } = await start(t);
  const [waiting] = await spread();
  const quiet = connection();
  while ((await serverOf(quiet)) !== servers[0]) quiet.destroy();
  servers[0].process.kill('SIGSTOP');
  const cut = t.rejects(ask('/pid', waiting), 'a request that waits for the paused server is cut off');
  const places = await Promise.all([0, 1, 2, 3].map(() => serverOf(connection())));
  t.ok(
    places.every((place) => place === servers[1]),
    'new clients reach the other server',
  );
  await cut;
  servers[0].process.kill('SIGCONT');
  t.equal(await serverOf(quiet), servers[0], 'the old connection still works');
});

void t.test('the balancer forwards large responses completely, and serves its unix socket', async (t) => {
  const { servers, ask, connection, socket } = await start(t);
  t.equal((await ask('/large', connection())).bytes, 100_000_000);
  const createConnection = () => connectTls({ socket: connectUnix(socket), ca: ca.cert, host: '127.0.0.1' });
  const [answer] = (await once(request({ createConnection, path: '/pid' }).end(), 'response')) as [IncomingMessage];
  const pid = await text(answer);
  t.ok(servers.some((server) => String(server.process.pid) === pid));
});

void t.test(
  'the balancer ends connections to an API server that is gone, and tries the next one for new clients',
  async (t) => {
    const { servers, connection, ask, serverOf, spread } = await start(t);
    const [orphan] = await spread();
    const cut = t.rejects(ask('/never', orphan));
    servers[0].process.kill('SIGKILL');
    await cut;
    for (let i = 0; i < 4; i++) t.equal(await serverOf(connection()), servers[1]);
  },
);
