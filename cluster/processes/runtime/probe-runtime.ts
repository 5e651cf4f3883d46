import { createConnection } from 'node:net';
import { startTimeout } from '../../../base/time/timeout.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import { messageOf } from '../../../base/user-error.ts';
import { sudoAdvice } from './machine-advice.ts';

/** Why a container runtime cannot run pods (`what`), and how to fix it (`next`). */
export interface RuntimeProblem {
  readonly what: string;
  readonly next: string;
  /** true if there is no socket */
  readonly isAbsent: boolean;
}

/** A runtime usually answers in milliseconds, but can take much longer on a busy machine. */
const timeoutMs = 5000;

const problem = (what: string, next: string, isAbsent = false): RuntimeProblem => ({ what, next, isAbsent });

const startIt = 'Start the runtime, for example with `systemctl start containerd`';
const socketProblems: Readonly<Record<string, RuntimeProblem>> = {
  ENOENT: problem('the socket does not exist', `${startIt}, or check the path`, true),
  ENOTDIR: problem('the socket does not exist', `${startIt}, or check the path`, true),
  EACCES: problem('this user has no access to the socket', sudoAdvice),
  EPERM: problem('this user has no access to the socket', sudoAdvice),
  ECONNREFUSED: problem('no program listens on the socket', startIt),
  ENOTSOCK: problem('the path is not a socket', 'Check the path'),
};

/** Tries to connect. Resolves with the error's code, or undefined. */
export function connectError(path: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = createConnection({ path });
    const end = (code?: string): void => {
      socket.destroy();
      resolve(code);
    };
    socket.once('connect', () => end());
    socket.once(
      'close',
      startTimeout(timeoutMs, () => end('ETIMEDOUT')),
    );
    socket.once('error', (error: NodeJS.ErrnoException) => end(error.code ?? 'unknown'));
  });
}

const silent = problem(`the runtime did not respond within ${timeoutMs / 1000} s`, 'Restart the runtime');

function callProblem(error: unknown): RuntimeProblem {
  const code = error instanceof GrpcError ? error.code : undefined;
  if (code === grpcCode.deadlineExceeded) return silent;
  if (code !== grpcCode.unimplemented)
    return problem(
      `the program behind the socket does not respond like a container runtime: ${messageOf(error)}`,
      startIt,
    );
  return problem(
    'the runtime does not offer the Container Runtime Interface (CRI v1); Docker turns it off in containerd',
    'Remove "cri" from disabled_plugins in /etc/containerd/config.toml and restart containerd (1.6 or later)',
  );
}

/** Returns why the runtime at `unix:///…` cannot run pods now, or undefined if it can. */
export async function runtimeProblem(endpoint: string): Promise<RuntimeProblem | undefined> {
  const code = await connectError(endpoint.replace(/^unix:\/\//, ''));
  if (code === 'ETIMEDOUT') return silent;
  if (code !== undefined)
    return socketProblems[code] ?? problem(`connecting to the socket fails with ${code}`, startIt);
  // load the client only when needed, because most commands never call a runtime
  const { createCriClient } = await import('../../../node/cri/client.ts');
  const cri = createCriClient(endpoint, { timeoutMs, ownClient: true });
  try {
    await cri.call('Version', {});
    const { status } = await cri.call('Status', {});
    const lacks = (type: string): { message: string } | undefined => {
      const condition = status.conditions.find((each) => each.type === type);
      if (condition === undefined) return { message: `it does not report ${type}` };
      return condition.status ? undefined : condition;
    };
    const runtime = lacks('RuntimeReady');
    const network = lacks('NetworkReady');
    if (runtime !== undefined)
      return problem(`the runtime is not ready: ${runtime.message}`, 'Check the log of the runtime');
    if (network === undefined) return undefined;
    const install = 'Install CNI plugins in /opt/cni/bin and a network configuration in /etc/cni/net.d';
    return problem(`the runtime has no pod network: ${network.message}`, install);
  } catch (error) {
    return callProblem(error);
  } finally {
    cri.close();
  }
}
