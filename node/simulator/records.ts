import type { ContainerFacts, SandboxFacts } from '../cri/messages.ts';

/** A sandbox in the simulated runtime's state file. Times are milliseconds since 1970. */
export interface SandboxRecord extends SandboxFacts {
  state: number;
}

export interface ContainerRecord extends ContainerFacts {
  state: number;
  startedAtMs: number;
  finishedAtMs: number;
  exitCode: number;
  /** when and how the process will end, if that is known */
  ending?: { atMs: number; code: number };
  /** how many of the simulated process's lines have been written to the log */
  linesLogged: number;
}
