import { writeId } from '../judge/cases.ts';
import type { Naming } from '../judge/state.ts';
import type { Fault, WriteFault } from '../run.ts';
import type { History } from './history.ts';
import { failure, type Answer, type Proxy, type Request } from './proxy.ts';
import type { Attempt, Traffic } from './traffic.ts';

export interface Stage {
  readonly proxy: Proxy;
  readonly history: History;
  readonly traffic: Traffic;
  readonly naming: Naming;
  /** the store's revision at the end of each step */
  readonly revisions: readonly number[];
  /** kills the operator, and deletes its leader election locks as if they had expired */
  kill(): Promise<void>;
  start(): void;
  readonly note: (text: string) => void;
}

type Send = () => Promise<{ readonly answer: Answer; readonly hasChanged: boolean }>;

const storeTimeout = failure(500, '', 'etcdserver: request timed out');
const tooMany = failure(429, 'TooManyRequests', 'Too many requests, please try again later.', { 'retry-after': '1' });

/** Injects a run's faults. Each begins once the previous one has ended and the state matches the fault-free run. */
export class Injector {
  readonly injected: number[] = [];
  readonly #faults: readonly Fault[];
  readonly #stage: Stage;
  /** the index of the current fault */
  #index = -1;
  /** ends the current fault; set only for faults that last until the operator has settled */
  #end: (() => unknown) | undefined;
  #oldRevision: number | undefined;

  constructor(faults: readonly Fault[], stage: Stage) {
    this.#faults = faults;
    this.#stage = stage;
  }

  get #fault(): Fault | undefined {
    return this.#faults[this.#index];
  }

  get #isInjected(): boolean {
    return this.injected.includes(this.#index);
  }

  get isLasting(): boolean {
    return this.#end !== undefined;
  }

  /** True if the current fault keeps the operator stopped until the fault ends. */
  get keepsDown(): boolean {
    return this.isLasting && ['down', 'crash'].includes(this.#fault!.type);
  }

  /** True if the current fault continues beyond `step`. */
  outlasts(step: number): boolean {
    return this.isLasting && this.#fault !== undefined && 'lastStep' in this.#fault && step < this.#fault.lastStep;
  }

  async end(): Promise<void> {
    const end = this.#end;
    this.#end = undefined;
    if (end !== undefined) this.#stage.note('the fault ends');
    await end?.();
  }

  async beforeStep(step: number): Promise<void> {
    const fault = this.#advance(step, false);
    const stage = this.#stage;
    if (fault === undefined) return;
    if (fault.type === 'stale' && fault.isFromStart) this.#lag(fault.resource);
    if (fault.type === 'missed') {
      stage.proxy.hold(() => true);
      this.#begin(() => stage.proxy.expire());
    }
    if (fault.type === 'down') await this.#takeDown();
  }

  /** Begins a fault that is due after `step`. If it resolves with true, wait for the cluster to settle again. */
  async afterStep(step: number): Promise<boolean> {
    const fault = this.#advance(step, true);
    const stage = this.#stage;
    if (fault?.type !== 'old-state') return false;
    const { moment, of } = fault;
    const turns = stage.traffic
      .changesOf(moment.step)
      .filter(({ isTurn, before, after }) => isTurn && (after ?? before)?.kind === of?.kind);
    this.#oldRevision = moment.turn === undefined ? stage.revisions[moment.step] : turns[moment.turn - 1]?.revision;
    if (this.#oldRevision === undefined) return this.afterStep(step);
    await stage.kill();
    stage.proxy.hold((resource) => this.#isOld(resource));
    this.#begin(() => {
      this.#oldRevision = undefined;
      stage.proxy.release();
    });
    stage.start();
    return true;
  }

  /** Rewrites a list request so that it returns old state. Only lists at resourceVersion 0 may be stale. */
  beforeRead({ info, resource, url: { searchParams: query } }: Request): void {
    if (info.verb !== 'list' || query.get('resourceVersion') !== '0' || !this.#isOld(resource)) return;
    query.set('resourceVersion', String(this.#oldRevision));
    query.set('resourceVersionMatch', 'Exact');
  }

  async write(attempt: Attempt, send: Send): Promise<Answer | undefined> {
    const fault = this.#fault;
    const { naming, traffic } = this.#stage;
    if (this.#isInjected || fault?.step !== attempt.step) return (await send()).answer;
    if (fault.type === 'stale') this.#lag(fault.resource);
    const isTarget =
      'write' in fault &&
      writeId(attempt, naming) === fault.write &&
      traffic.writes.filter((write) => writeId(write, naming) === fault.write).length >= fault.occurrence - 1;
    return isTarget ? this.#inject(fault.type, attempt, send) : (await send()).answer;
  }

  async #inject(type: WriteFault, { key }: Attempt, send: Send): Promise<Answer | undefined> {
    const stage = this.#stage;
    if (type === 'crash' || type === 'lost') {
      const { answer, hasChanged } = await send();
      if (!hasChanged || this.#isInjected) return answer;
      if (type === 'lost') {
        this.#begin();
        return storeTimeout;
      }
      // keep the operator down for now: in a real cluster, controllers react to the write before the operator restarts
      await this.#takeDown();
      return undefined;
    }
    if (type === 'second-leader') {
      // simulate a leader that is paused or cut off: its write arrives after the next leader has done its work
      this.#begin(send);
      await stage.kill();
      stage.start();
      return undefined;
    }
    this.#begin();
    if (type !== 'conflict') return type === 'refused' ? storeTimeout : tooMany;
    if (key !== undefined) await stage.history.touch(key);
    return (await send()).answer;
  }

  /** If the next fault is due at this point of `step`, makes it the current one and returns it. */
  #advance(step: number, isAfterStep: boolean): Fault | undefined {
    const next = this.#faults[this.#index + 1];
    if (next?.step !== step || isAfterStep !== (next.type === 'old-state')) return undefined;
    this.#index++;
    return next;
  }

  #isOld(resource: string): boolean {
    const fault = this.#fault;
    const { oldLists } = this.#stage.traffic;
    if (fault?.type !== 'old-state' || this.#oldRevision === undefined) return false;
    return fault.of === undefined ? oldLists.has(resource) : fault.of.resource === resource;
  }

  /** Kills the operator, and starts it again when the fault ends. */
  #takeDown(): Promise<void> {
    const killed = this.#stage.kill();
    this.#begin(() => killed.then(() => this.#stage.start()));
    return killed;
  }

  #lag(resource: string): void {
    const { proxy } = this.#stage;
    proxy.hold((one) => one === resource);
    this.#begin(() => proxy.release());
  }

  #begin(end?: () => unknown): void {
    const fault = this.#fault!;
    const { note } = this.#stage;
    this.injected.push(this.#index);
    this.#end = end;
    note(`fault: ${fault.type}${'write' in fault ? ` at ${fault.write.split(':').slice(1).join(' ')}` : ''}`);
  }
}
