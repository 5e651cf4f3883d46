import type { CpuProfile } from './cpu-profiler.ts';

export interface Share {
  readonly name: string;
  /** its self time, as a percentage of the process's busy time */
  readonly percent: number;
}

export interface Shares {
  /** the percentage of the profiled time in which the process was not idle */
  readonly busyPercent: number;
  readonly rooms: readonly Share[];
  readonly functions: readonly Share[];
}

const functionsMax = 15;

/** The subsystems (`rooms`) and their path patterns. The first match wins, so the most specific ones come first. */
const rooms: readonly (readonly [name: string, path: RegExp])[] = [
  ['peers', /^(raft\/runtime\/transport|wire\/grpc\/frames\/grpc-stream)/],
  ['write-ahead log', /^raft\/runtime\/wal/],
  ['Raft', /^raft\//],
  ['HTTP/2 and gRPC', /^wire\/(grpc|http2)\//],
  ['messages (protobuf)', /^(wire\/proto\/|node_modules\/(protobufjs|@protobufjs|msgpackr|long)\/)/],
  ['MVCC', /^store\/mvcc\//],
  ['LevelDB', /^(store\/backend|node_modules\/(level|classic-level|abstract-level))/],
  ['etcd services', /^store\//],
  ['metrics, log', /^(base\/|node_modules\/(pino|sonic-boom))/],
];

/** Maps a position in the bundle to the path of its source file. */
type PathOf = (line: number, column: number) => string;

function attributionOf(
  { functionName, url, lineNumber, columnNumber }: CpuProfile['nodes'][number]['callFrame'],
  pathOf: PathOf,
): { room: string; function: string } | undefined {
  if (functionName === '(idle)') return undefined;
  if (functionName === '(garbage collector)') return { room: 'garbage collector', function: functionName };
  const name = functionName || '(no name)';
  if (url.startsWith('node:')) return { room: 'Node.js, in JavaScript', function: `${name} ${url}` };
  if (url === '') return { room: 'Node.js, native and the system', function: name };
  const path = pathOf(lineNumber, columnNumber);
  return { room: rooms.find(([, pattern]) => pattern.test(path))?.[0] ?? 'other', function: `${name} ${path}` };
}

function largest(sums: ReadonlyMap<string, number>, wholeUs: number): Share[] {
  return [...sums]
    .map(([name, us]) => ({ name, percent: Math.round((us / wholeUs) * 1000) / 10 }))
    .sort((a, b) => b.percent - a.percent);
}

/** Sums up the self time by subsystem and by function. */
export function sharesOf({ nodes, samples, timeDeltas }: CpuProfile, pathOf: PathOf): Shares {
  const places = new Map(nodes.map(({ id, callFrame }) => [id, attributionOf(callFrame, pathOf)]));
  const byRoom = new Map<string, number>();
  const byFunction = new Map<string, number>();
  let wholeUs = 0;
  let busyUs = 0;
  for (const [i, id] of samples.entries()) {
    // a sample represents the time until the next one
    const us = Math.max(0, timeDeltas[i + 1] ?? 0);
    wholeUs += us;
    const place = places.get(id);
    if (place === undefined) continue;
    busyUs += us;
    byRoom.set(place.room, (byRoom.get(place.room) ?? 0) + us);
    byFunction.set(place.function, (byFunction.get(place.function) ?? 0) + us);
  }
  return {
    busyPercent: Math.round((busyUs / wholeUs) * 1000) / 10,
    rooms: largest(byRoom, busyUs),
    functions: largest(byFunction, busyUs).slice(0, functionsMax),
  };
}
