/** Runs long computations on a worker thread, so that the event loop stays responsive. */
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';

/** An idle thread ends after this time, which frees its memory. */
const idleMs = 60_000;

export interface ComputeThreadOptions {
  /** the path of the worker's bundled script, below `dist/` */
  readonly bundle: string;
  /** the source file of the worker's script; undefined if the server runs from the bundle */
  readonly source: URL | undefined;
  readonly idleMs?: number;
}

interface Call<Output> {
  readonly resolve: (output: Output) => void;
  readonly reject: (error: Error) => void;
}

export interface Answer<Output> {
  readonly id: number;
  readonly output?: Output;
  /** the exception, if the worker's script threw one */
  readonly error?: unknown;
}

/** The thread ended before it answered: it ran out of memory, or could not start. */
export class ThreadEnded extends Error {
  override name = 'ThreadEnded';
}

/**
 * A worker thread that starts with the first call, and handles calls one by one, in order. Its queue needs no limit,
 * because the server limits the requests in flight.
 */
export class ComputeThread<Input, Output> {
  readonly #options: ComputeThreadOptions;
  readonly #calls = new Map<number, Call<Output>>();
  #worker: Worker | undefined;
  #idle: NodeJS.Timeout | undefined;
  #lastId = 0;

  constructor(options: ComputeThreadOptions) {
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#worker !== undefined;
  }

  /** Runs a call on the thread. Rejects with the exception that the worker's script throws, or with ThreadEnded. */
  run(input: Input): Promise<Output> {
    clearTimeout(this.#idle);
    const worker = (this.#worker ??= this.#start());
    const id = ++this.#lastId;
    return new Promise((resolve, reject) => {
      this.#calls.set(id, { resolve, reject });
      // the thread keeps the process alive only while a call is pending
      worker.ref();
      worker.postMessage({ id, input }, []);
    });
  }

  #start(): Worker {
    const { bundle, source } = this.#options;
    const worker = new Worker(source ?? join(__dirname, bundle));
    worker.on('message', (answer: Answer<Output>) => this.#answered(worker, answer));
    worker.on('error', (error: Error) => this.#ended(worker, new ThreadEnded(error.message, { cause: error })));
    worker.on('exit', () => this.#ended(worker, new ThreadEnded('the thread has ended')));
    return worker;
  }

  #answered(worker: Worker, { id, output, error }: Answer<Output>): void {
    const call = this.#calls.get(id);
    this.#calls.delete(id);
    if (error === undefined) call?.resolve(output as Output);
    else call?.reject(error as Error);
    if (this.#calls.size > 0) return;
    worker.unref();
    this.#idle = setTimeout(() => this.#stop(worker), this.#options.idleMs ?? idleMs).unref();
  }

  #stop(worker: Worker): void {
    if (this.#worker === worker) this.#worker = undefined;
    void worker.terminate();
  }

  #ended(worker: Worker, error: ThreadEnded): void {
    if (this.#worker !== worker) return;
    this.#worker = undefined;
    const calls = [...this.#calls.values()];
    this.#calls.clear();
    for (const { reject } of calls) reject(error);
  }
}
