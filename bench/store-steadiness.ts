/**
 * Checks that there are no needless elections in a store of three members under full write load, whose disks sometimes take 500 ms for
 * an fsync. Counts changes of the leader, and finds gaps between the heartbeats that followers get. Run:
 * npm run bench:steadiness -- [--minutes 10] [--fault '0.2%sleep("500ms")'] [--connections 8] [--streams 16]
 *
 * It needs h2load (nghttp2-client). The fault point walBeforeSync of each member (GOFAIL_HTTP) simulates the slow disk. Writes
 * bench/results/steadiness-<date>.json.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { sleep, systemClock } from '../base/clock.ts';
import { etcdProto } from '../wire/proto/etcd.ts';
import { loadProto } from '../wire/proto/load.ts';
import { scheduling } from './summary.ts';
import { StoreProcesses } from './store-processes.ts';
import { saveResult } from './save-result.ts';

const members = 3;
const valueBytes = 256;
const { values: flags } = parseArgs({
  options: {
    minutes: { type: 'string', default: '10' },
    fault: { type: 'string', default: '0.2%sleep("500ms")' },
    connections: { type: 'string', default: '8' },
    streams: { type: 'string', default: '16' },
  },
});
const seconds = Math.round(Number(flags.minutes) * 60);

/** Returns the gRPC frame of one put, without compression. */
function putFrame(): Uint8Array {
  const key = new TextEncoder().encode('bench/steadiness');
  const value = new Uint8Array(valueBytes).fill(97);
  const message = loadProto(etcdProto).codec('etcdserverpb.PutRequest').encode({ key, value });
  const out = new Uint8Array(5 + message.length);
  new DataView(out.buffer).setUint32(1, message.length);
  out.set(message, 5);
  return out;
}

/** Sends puts to all members as fast as they answer. Resolves with h2load's output for each member. */
async function load(group: StoreProcesses): Promise<string[]> {
  const body = join(group.folder, 'put.bin');
  writeFileSync(body, putFrame());
  const headers = ['-H', 'content-type: application/grpc', '-H', 'te: trailers'];
  const options = ['-D', `${seconds}`, '-c', flags.connections, '-m', flags.streams, '-d', body, ...headers];
  return await Promise.all(
    group.members.map(async ({ clientUrl }) => {
      const url = `${clientUrl}/etcdserverpb.KV/Put`;
      const child = spawn('h2load', [...options, url], { stdio: ['ignore', 'pipe', 'inherit'] });
      let text = '';
      child.stdout.on('data', (chunk: Buffer) => (text += chunk.toString()));
      await once(child, 'close');
      return text;
    }),
  );
}

const compactEveryMs = 10_000;
const keptRevisions = 300_000;

/** Compacts the store until `ending`. Otherwise the load reaches the quota of 2 GiB within five minutes. */
async function compactNowAndThen(group: StoreProcesses, ending: AbortSignal): Promise<void> {
  while (!ending.aborted) {
    await sleep(compactEveryMs, systemClock, ending).catch(() => {});
    const { client } = group.members[0]!;
    try {
      const { header } = await client.status();
      const revision = (header?.revision ?? 0) - keptRevisions;
      if (revision > 0) await client.compact(revision);
    } catch {
      // try again in the next round
    }
  }
}

const number = (text: string, pattern: RegExp): number => Number(pattern.exec(text)?.[1] ?? 0);

const started = systemClock.nowMs();
const group = await StoreProcesses.start('kuorum', members, { GOFAIL_HTTP: '127.0.0.1:0' });
try {
  await group.healthy();
  const before = await Promise.all(group.members.map(({ client }) => client.status()));
  await Promise.all(group.members.map((member) => group.arm(member, 'walBeforeSync', flags.fault)));
  const beganMs = systemClock.nowMs();
  const ending = new AbortController();
  const compacting = compactNowAndThen(group, ending.signal);
  const outputs = await load(group);
  ending.abort();
  await compacting;
  const endedMs = systemClock.nowMs();
  await Promise.all(group.members.map((member) => group.arm(member, 'walBeforeSync', 'off')));
  const after = await Promise.all(group.members.map(({ client }) => client.status()));
  const lines = group.members.map((member) => group.logSince(member, beganMs).filter(({ atMs }) => atMs <= endedMs));
  const count = (pattern: RegExp): number => lines.flat().filter(({ msg }) => pattern.test(msg)).length;
  const rows = {
    'seconds of load': Math.round((endedMs - beganMs) / 1000),
    'puts a second': Math.round(outputs.reduce((sum, text) => sum + number(text, /, ([\d.]+) req\/s/), 0)),
    'puts applied': Math.max(...after.map(({ header }) => header?.revision ?? 0)),
    'alarms raised': after.flatMap(({ errors }) => errors).length,
    'puts failed': outputs.reduce((sum, text) => sum + number(text, /(\d+) failed/), 0),
    'fsyncs of 500 ms': count(/^fault point/),
    'changes of term': Math.max(...after.map(({ raftTerm }) => raftTerm)) - Math.max(...before.map((s) => s.raftTerm)),
    'leaders lost': count(/^no leader now/),
    campaigns: count(/^campaigning/),
    'pauses of a process': count(/did not run for a while/),
    'late heartbeats': count(/^heartbeat is late/),
    'longest gap of heartbeats, ms': Math.max(
      0,
      ...lines.flat().map((line) => (line.msg.startsWith('heartbeat is late') ? Number(line['gapMs']) : 0)),
    ),
  };
  console.table(rows);
  for (const line of lines.flat().filter(({ msg }) => /leader now|leads term|campaigning|handing/.test(msg)))
    console.log(line);
  saveResult('steadiness', `npm run bench:steadiness -- --minutes ${flags.minutes} --fault '${flags.fault}'`, {
    date: new Date(started).toISOString(),
    scheduling: scheduling(),
    rows,
  });
} finally {
  await group.stop();
}
