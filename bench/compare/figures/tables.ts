import type { Name } from './measurements.ts';

type Line = readonly [label: string, file: Name, workload: string, figure: string];

export interface Table {
  readonly upstream?: string;
  /** if true, the table shows only the medians, and omits their ranges and the benchmark commands */
  readonly isBrief?: boolean;
  readonly rows: readonly Line[];
}

const rate = (file: Name, workload: string, label = workload): Line => [label, file, workload, 'calls/s'];
const manyPuts = 'puts, 128 in flight';
const creates = 'creates, 64 in flight';
const oneWatcher = 'changes for one of 1,000 watchers, 64 in flight';
const bigStore = '1,000,000 keys of 256 B';
const outage = 'ms without writes';

/** The benchmark tables in the docs, keyed by the NAME in `<!-- figures: NAME -->`. */
export const tables: Readonly<Record<string, Table>> = {
  store: {
    upstream: 'etcd',
    rows: [
      rate('store', 'first 3,000 puts, 1 in flight'),
      rate('store', 'first 3,000 puts, 16 in flight'),
      rate('store', 'puts, 1 in flight'),
      rate('store', manyPuts),
      rate('store', 'linearizable gets, 128 in flight'),
      rate('store', 'serializable gets, 128 in flight'),
      rate('store', 'transactions, 64 in flight'),
      rate('store', 'ranges of 100 keys, 32 in flight'),
      rate('store', 'watch events of 1,000 keys, 64 in flight'),
      ['p99 of puts at 2,000 a second, ms', 'store', manyPuts, 'p99 ms at 2000 a second'],
      ['CPU time of all members per put, µs', 'store', manyPuts, 'CPU µs'],
      ["our leader's busiest thread and etcd's whole leader, µs per put", 'store', manyPuts, 'µs: thread / leader'],
    ],
  },
  'big store': {
    upstream: 'etcd',
    rows: [
      ['memory of a member, MiB', 'big-store', bigStore, 'resident MiB'],
      ['start of a killed member, ms', 'big-store', bigStore, 'start ms'],
      ['its start after 50,000 missed puts, ms', 'big-store', bigStore, 'catch-up ms'],
    ],
  },
  failover: {
    upstream: 'etcd',
    rows: [
      ["the store's leader is killed, ms", 'failover-kill', 'kill', outage],
      ["the store's leader hangs, ms", 'failover-pause', 'pause', outage],
      ["a whole cluster's leader is killed, ms", 'failover-cluster', 'kill', outage],
    ],
  },
  api: {
    upstream: 'kube-apiserver',
    rows: [
      rate('api', creates),
      rate('api', 'applies of a Deployment, 64 in flight'),
      rate('api', 'gets, 64 in flight'),
      rate('api', 'lists of 500 objects, 16 in flight'),
      rate('api', 'lists of 12,000 objects, 4 in flight'),
      rate('api', oneWatcher),
      rate('api', 'changes for all of 1,000 watchers, 1 in flight'),
      ['CPU time per create, µs', 'api', creates, 'CPU µs'],
      ['CPU time per change for one of 1,000 watchers, µs', 'api', oneWatcher, 'CPU µs'],
      ['start of two more servers at once, ms', 'api', 'replicas', 'ms until two more API servers are ready'],
      [
        'memory of three servers and their store, MB',
        'api',
        'replicas',
        'resident MB of three API servers and the store',
      ],
    ],
  },
  'control plane': {
    upstream: 'Kubernetes',
    rows: [
      ['a Deployment grows from 0 to 1,000 pods, s', 'controllers', '0 to 1000 pods', 'seconds'],
      ['its rolling update, s', 'controllers', 'rolling update', 'seconds'],
      ['CPU time of that update, s', 'controllers', 'rolling update', 'CPU seconds'],
      ['memory after it, MB', 'controllers', 'rolling update', 'MB'],
      ['a namespace with 3,000 objects is deleted, s', 'controllers', 'namespace with 3000 objects', 'seconds'],
      ['the 100 pods of a lost node are replaced, s', 'controllers', 'node with 100 pods', 'seconds'],
    ],
  },
  start: {
    rows: [
      ['a first `kuorum up --detach`, s', 'start', 's to ready, first start', 'all'],
      ['a later one, s', 'start', 's to ready, second start', 'all'],
      [
        'memory 8 s after the first, shared pages counted once, MB',
        'start',
        'MB, shared pages once, first start',
        'all',
      ],
      ['CPU use when idle, 30 s after the start, % of a core', 'idle', 'all', 'CPU %'],
    ],
  },
  readme: {
    upstream: 'etcd or Kubernetes',
    isBrief: true,
    rows: [
      ["pause of writes when the store's leader is killed, ms", 'failover-kill', 'kill', outage],
      rate('store', manyPuts, 'puts a second, 128 in flight'),
      rate('store', 'first 3,000 puts, 1 in flight', 'puts a second just after a start, one at a time'),
      ['start of a member with a million keys, ms', 'big-store', bigStore, 'start ms'],
      rate('api', creates, 'creates a second through the API server'),
      ['a Deployment grows to 1,000 simulated pods, s', 'controllers', '0 to 1000 pods', 'seconds'],
      ['a first `kuorum up`, s', 'start', 's to ready, first start', 'all'],
    ],
  },
};
