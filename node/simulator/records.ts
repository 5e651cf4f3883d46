import type { SandboxFacts } from '../cri/messages.ts';
import type { ContainerConfig } from '../cri/types.ts';

/** A sandbox in the simulated runtime's state file. Times are milliseconds since 1970. */
export interface SandboxRecord extends SandboxFacts {
  state: number;
}

export interface ContainerRecord {
  readonly id: string;
  readonly sandboxId: string;
  readonly config: ContainerConfig;
  readonly imageRef: string;
  readonly imageId: string;
  readonly createdAtMs: number;
  state: number;
  startedAtMs: number;
  finishedAtMs: number;
  exitCode: number;
  /** when and how the process will end, if that is known */
  ending?: { atMs: number; code: number };
  /** how many of the simulated process's lines have been written to the log */
  linesLogged: number;
}
