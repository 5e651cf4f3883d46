import t from 'tap';
import { ApiError } from '../types.ts';
import { LogProblems } from './log-problems.ts';
import type { PodLogsOptions } from './pod-logs-options.ts';
import type { LogSource } from './types.ts';

void t.test('LogProblems reports each outage of a node or the API server once, without URLs', async (t) => {
  const said: string[] = [];
  const problems = new LogProblems({ follow: true, onProblem: (text) => void said.push(text) } as PodLogsOptions);
  const sources = ['a', 'b'].map((podUid) => ({ podUid, node: 'n', isRunning: true }) as LogSource);
  const fail = (code: number, message: string): void =>
    sources.forEach((source) => problems.report(new ApiError(code, '', message), source));
  const ofNode = 'Get "https://n:10250/containerLogs/default/a/app": proxy error from /run/cluster.sock, code 502: 502';
  fail(500, `${ofNode} n is not running`);
  fail(0, 'GET /api (servers: https://api): connect ECONNREFUSED 127.0.0.1:6443');
  fail(0, 'GET /api (servers: https://api): other side closed');
  fail(500, `${ofNode} cannot connect to n:10250: ECONNREFUSED`);
  for (const source of sources) problems.forget(source);
  fail(500, 'Get "https://n:10250/containerLogs/default/a/app": Connect Timeout Error (timeout: 5000ms)');
  t.strictSame(said, [
    'cannot read logs from the node n (n is not running); retrying',
    'cannot read logs from the API server (connect ECONNREFUSED 127.0.0.1:6443); retrying',
    'cannot read logs from the node n (Connect Timeout Error); retrying',
  ]);
});
