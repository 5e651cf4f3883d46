import { createServer } from 'node:net';

/**
 * Chooses ports above the defaults of Kubernetes' components (10248 to 10259), and below those that clusters choose for
 * themselves (cluster/processes/reserve-ports.ts), in blocks of a hundred:
 *
 *     10 300 · balancer   10 310 · replica 1 (API server, store, peers)   …   10 350 · replica 5   10 360 to 10 399 · single ports
 *
 * Concurrent test files use different blocks.
 */
const firstPort = 10_300;
const blockPorts = 100;
const blocks = 96;
const singleOffset = 60;
const jobs = 8;
const ownJob = Number(process.env['KUORUM_TEST_JOB'] ?? 0) % jobs;

const triesForNew = 200;
const given = new Set<number>();

const below = (bound: number): number => Math.floor(Math.random() * bound);
const anyBlock = (): number => firstPort + blockPorts * (jobs * below(blocks / jobs) + ownJob);

const isFree = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const probe = createServer();
    probe.once('error', () => resolve(false));
    probe.listen(port, '127.0.0.1', () => probe.close(() => resolve(true)));
  });

/**
 * Tries random sets of ports until one set is free, and returns its first port. When new ports run out, it reuses the
 * oldest first, because a port that was just returned may look free only because its server has not started yet.
 */
async function choose(portsFrom: () => readonly number[]): Promise<number> {
  for (let attempt = 0; attempt < triesForNew; attempt++) {
    const ports = portsFrom();
    if (ports.some((port) => given.has(port))) continue;
    for (const port of ports) given.add(port);
    if ((await Promise.all(ports.map(isFree))).every(Boolean)) return ports[0]!;
    for (const port of ports) given.delete(port);
  }
  if (given.size === 0) throw new Error('no free ports');
  for (const port of [...given].slice(0, Math.ceil(given.size / 2))) given.delete(port);
  return choose(portsFrom);
}

/** Finds free ports for a cluster (one for the balancer, and three for each replica). Returns the first of them. */
export const freePortBlock = (replicas: number): Promise<number> =>
  choose(() => {
    const base = anyBlock();
    const ofReplica = (n: number): number[] => [base + 10 * n, base + 10 * n + 1, base + 10 * n + 2];
    return [base, ...Array.from({ length: replicas }, (_, i) => ofReplica(i + 1)).flat()];
  });

export const freePort = (): Promise<number> =>
  choose(() => [anyBlock() + singleOffset + below(blockPorts - singleOffset)]);

export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) ports.push(await freePort());
  return ports;
}
