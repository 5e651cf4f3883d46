import { etcdctlTimeouts, execute, stdoutOf, type Outcome } from '../../testing/local-cluster.ts';
import { LoggedProcess } from '../../testing/logged-process.ts';

/** Runs one etcdctl program. `connection` tells it how to reach the store, as with ETCDCTL_ENDPOINTS. */
export function etcdctlWith(program: string, connection: Readonly<Record<string, string>> = {}) {
  const env = { ETCDCTL_API: '3', ...connection };
  const run = (args: readonly string[], input?: string): Promise<Outcome> => execute(program, args, { env, input });
  return {
    /** never throws because of the exit code */
    run,
    /** returns the trimmed output. Throws if the command fails */
    ok: async (...args: string[]): Promise<string> => (await stdoutOf(`etcdctl ${args.join(' ')}`, run(args))).trim(),
    /** starts a command that keeps running, such as `watch` */
    start: (args: readonly string[], input?: string): LoggedProcess =>
      new LoggedProcess(program, args, { env: { ...etcdctlTimeouts, ...env }, input }),
  };
}
