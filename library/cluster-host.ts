import { spawn, type ChildProcess } from 'node:child_process';
import { textOrEmpty } from '../base/system/text-or-empty.ts';
import { UserError } from '../base/user-error.ts';
import { componentEnvironment, exitMessage } from '../cluster/process.ts';
import type { Answer, HostCalls, Request, Warning } from './messages.ts';
import { warn } from './testkit/check-options.ts';
import { ownProgram } from '../base/own-program.ts';

interface Waiting {
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: Error) => void;
}

/** The cluster must not inherit a test runner's Node.js flags and coverage settings. */
const notInherited = { NODE_OPTIONS: undefined, NODE_V8_COVERAGE: undefined };

const linesRead = 50;
/** Reads from the log why the cluster exited. The log may be missing: a temporary cluster deletes its folder. */
function exitReasonIn(logFile: string): string {
  const lines = textOrEmpty(logFile).trimEnd().split('\n');
  return exitMessage(lines.slice(-linesRead)) ?? 'its log shows no error';
}

/** The child process that hosts a cluster. It exits when its parent does, and does not keep the parent alive. */
export class ClusterHost {
  readonly #process: ChildProcess;
  readonly #waiting = new Map<number, Waiting>();
  readonly #ended: Promise<void>;
  #lastId = 0;
  #isStopped = false;

  constructor(log: number, logFile: string) {
    const { file, flags } = ownProgram();
    this.#process = spawn(process.execPath, [...flags, file, 'host-cluster'], {
      detached: true, // Ctrl-C reaches only the parent; the cluster stops when the parent exits
      stdio: ['ignore', log, log, 'ipc'],
      env: { ...componentEnvironment, ...process.env, ...notInherited },
    });
    this.#process.on('message', (message: Answer | Warning) =>
      'warning' in message ? warn(message.warning) : this.#settle(message),
    );
    this.#ended = new Promise((resolve) => {
      const end = (why: () => string): void => {
        for (const { reject } of this.#waiting.values()) reject(new UserError(`the cluster has ended: ${why()}`));
        this.#waiting.clear();
        resolve();
      };
      this.#process.once('exit', () =>
        end(() => (this.#isStopped ? 'stop() was called before this call finished' : exitReasonIn(logFile))),
      );
      this.#process.once('error', (error) => end(() => error.message));
    });
    this.#process.unref();
  }

  /** Rejects with the reason if the call fails or the cluster has ended. */
  call<K extends keyof HostCalls>(call: K, ...args: Parameters<HostCalls[K]>): ReturnType<HostCalls[K]> {
    const id = ++this.#lastId;
    const answered = new Promise((resolve, reject) => {
      if (!this.#process.connected) return reject(new UserError('the cluster has ended'));
      // send first, because it throws if `args` is not JSON. If the write fails, the exit event rejects the call
      this.#process.send({ id, call, args } satisfies Request, () => {});
      this.#waiting.set(id, { resolve, reject });
      // ref both process and channel: if the process dies, its channel closes before the exit event arrives
      this.#process.ref();
      this.#process.channel?.ref();
    });
    return answered as ReturnType<HostCalls[K]>;
  }

  async end(): Promise<void> {
    this.#isStopped ||= this.#process.connected;
    this.#process.ref();
    if (this.#process.connected) this.#process.disconnect();
    await this.#ended;
  }

  #settle({ id, value, error, isUserError, refusal }: Answer): void {
    const waiting = this.#waiting.get(id);
    this.#waiting.delete(id);
    if (this.#waiting.size === 0 && !this.#isStopped) {
      this.#process.unref();
      this.#process.channel?.unref();
    }
    if (error === undefined) waiting?.resolve(value);
    else waiting?.reject(Object.assign(isUserError ? new UserError(error) : new Error(error), refusal));
  }
}
