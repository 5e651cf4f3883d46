import { connect } from 'node:net';
import { simulationOf } from '../../../api/pods/simulation.ts';
import type { Container, HTTPGetAction, Pod, Probe } from '../../../api/types/core-v1.ts';
import { hostPort } from '../../../base/net/host-port.ts';
import { limitTime, startTimeout } from '../../../base/time/timeout.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import type { CriClient } from '../../cri/client.ts';
import { expand } from '../sources/environment.ts';
import { probeGrpc } from './grpc-probe.ts';
import { UnknownPortError, getHttp, portOf } from './http-action.ts';
import type { ProbeKind } from './probe-state.ts';
import type { RuntimeConnection } from '../runtime/runtime-connection.ts';
import type { ProbeOutcome } from './probe-outcome.ts';

export interface ProbeTarget {
  readonly pod: Pod;
  readonly container: Container;
  readonly containerId: string;
  readonly podIp: string;
}
export type ProbeRunner = (probe: Probe, target: ProbeTarget, kind: ProbeKind) => Promise<ProbeOutcome>;

const outputMax = 1024;
const ok: ProbeOutcome = { success: true, output: '' };
const failure = (output: string): ProbeOutcome => ({ success: false, output: output.slice(0, outputMax) });

async function probeHttp(action: HTTPGetAction, target: ProbeTarget, timeoutMs: number): Promise<ProbeOutcome> {
  const late = new AbortController();
  const cancel = startTimeout(timeoutMs, () => late.abort(new Error('context deadline exceeded')));
  const { status, body, isCut } = await getHttp(action, target, { purpose: 'probe', signal: late.signal }).finally(
    cancel,
  );
  if (status < 200 || status >= 400) return failure(`HTTP probe failed with statuscode: ${status}`);
  if (isCut)
    return failure(
      `could not read the body: ${late.signal.aborted ? messageOf(late.signal.reason) : 'unexpected EOF'}`,
    );
  if (status < 300) return ok;
  return { success: true, output: `Probe terminated redirects, Response body: ${body}`.slice(0, outputMax) };
}

function probeTcp(host: string, port: number, timeoutMs: number): Promise<ProbeOutcome> {
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    limitTime(socket, timeoutMs, 'i/o timeout');
    const end = (outcome: ProbeOutcome): void => {
      socket.destroy();
      resolve(outcome);
    };
    socket.on('connect', () => end(ok));
    socket.on('error', (error) => end(failure(`dial tcp ${hostPort(host, port)}: ${error.message}`)));
  });
}

/** Returns a runner that probes real containers, over the network or with exec. The runner never rejects. */
export function realProbeRunner(cri: CriClient): ProbeRunner {
  return async (probe, target) => {
    const timeoutMs = (probe.timeoutSeconds ?? 1) * 1000;
    try {
      if (probe.httpGet) return await probeHttp(probe.httpGet, target, timeoutMs);
      if (probe.tcpSocket) {
        const { host, port } = probe.tcpSocket;
        return await probeTcp(host || target.podIp, portOf(port, target.container), timeoutMs);
      }
      if (probe.grpc) {
        const { port, service = '' } = probe.grpc;
        return await probeGrpc(hostPort(target.podIp, port), service, timeoutMs);
      }
      if (!probe.exec) return ok;
      // as in Kubernetes, `$(NAME)` in the command uses only a variable's literal `value`; `valueFrom` is ignored
      const variables = new Map(target.container.env?.map(({ name, value = '' }) => [name, value]));
      const cmd = (probe.exec.command ?? []).map((word) => expand(word, variables));
      const request = { containerId: target.containerId, cmd, timeout: timeoutMs / 1000 };
      const { exitCode, stdout, stderr } = await cri.call('ExecSync', request, { timeoutMs: timeoutMs + 5000 });
      return exitCode === 0 ? ok : failure(Buffer.concat([stdout, stderr]).toString());
    } catch (error) {
      if (probe.exec && error instanceof GrpcError && error.code === grpcCode.deadlineExceeded) {
        return failure(`command timed out: "${probe.exec.command?.join(' ')}" timed out after ${timeoutMs / 1000}s`);
      }
      // an error of the runtime says nothing about the container's health, so it does not count as a failed probe
      return { ...failure(messageOf(error)), isError: error instanceof UnknownPortError || error instanceof GrpcError };
    }
  };
}

/** Returns a runner that handles both real and simulated containers. */
export const probeRunnerFor = ({ cri, isSimulated }: Pick<RuntimeConnection, 'cri' | 'isSimulated'>): ProbeRunner => {
  const runReal = realProbeRunner(cri);
  return (probe, target, kind) =>
    (isSimulated(target.containerId) ? simulatedProbeRunner : runReal)(probe, target, kind);
};

const scriptedAs: Record<ProbeKind, string> = { startup: 'started', liveness: 'live', readiness: 'ready' };

/**
 * The runner for simulated containers. Probes succeed, unless the annotation
 * `kuorum.dev/simulate` says `ready=false`, `live=false` or `started=false`.
 */
const simulatedProbeRunner: ProbeRunner = (_probe, { pod, container }, kind) => {
  const fails = simulationOf(pod.metadata?.annotations ?? {}, container.name)[scriptedAs[kind]] === 'false';
  return Promise.resolve(fails ? failure(`simulated: ${scriptedAs[kind]}=false`) : ok);
};
