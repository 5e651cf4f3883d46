import { Agent, request } from 'node:https';
import { text } from 'node:stream/consumers';
import { createSecureContext } from 'node:tls';
import { memoized } from '../../../base/memoized.ts';
import { limitTime } from '../../../base/time/timeout.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { readPkiFile } from '../../state/pki/pem-files.ts';

/** Long enough for a busy machine, on which a TLS handshake alone may take a second. */
export const askTimeoutMs = 3000;

/**
 * HTTP agents shared by repeated readiness checks. Without them, each check would cost a TLS handshake and read the CA
 * certificate, which takes CPU time from the components that are starting.
 */
const agentFor = memoized(
  Infinity,
  (ca: string) => new Agent({ keepAlive: true, secureContext: createSecureContext({ ca }) }),
);

export const cannotReadStore = 'not ready, because it cannot read from the store';

/** Summarizes the body of a failed /readyz, which has a line for each check. */
function summaryOf(body: string): string {
  const failed = [...body.matchAll(/^\[-\](\S+) /gm)].map(([, name]) => name);
  if (failed.includes('etcd')) return cannotReadStore;
  return failed.length > 0 ? `not ready (failed checks: ${failed.join(', ')})` : body.trim().slice(0, 300);
}

/**
 * Requests /readyz at `port`, which belongs to an API server or to the balancer. Resolves with undefined if the server
 * is ready, and otherwise with the reason why not.
 */
export async function apiReadiness(
  layout: Layout,
  port: number,
  timeoutMs = askTimeoutMs,
): Promise<string | undefined> {
  const agent = agentFor(readPkiFile(layout.pkiDir, 'ca.crt'));
  return new Promise((resolve) => {
    const fail = (error: Error): void => resolve(`API server: ${error.message}`);
    const probe = request({ host: '127.0.0.1', port, path: '/readyz', agent }, (answer) => {
      text(answer).then(
        (body) => resolve(answer.statusCode === 200 ? undefined : `API server: ${summaryOf(body)}`),
        fail,
      );
    });
    limitTime(probe, timeoutMs);
    probe.on('error', fail);
    probe.end();
  });
}
