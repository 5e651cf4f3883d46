/**
 * A worker thread parses, defaults, validates and encodes large objects, because on the main thread that would delay
 * other requests too long.
 */
import { StatusError } from '../../api/meta/status.ts';
import type { Status } from '../../api/types/meta-v1.ts';
import { serverThread } from './server-thread.ts';

/** The output of one step. It carries the object as a JSON string. */
export interface StepOutput {
  /** warnings for the client */
  readonly warnings: readonly string[];
  /** JSON; undefined if the object was refused */
  readonly object?: string;
  readonly refusal?: Status;
  /** true if the fields in the kind's `sharedParts` refer to the same object */
  readonly sharesParts?: boolean;
  /** true if the step `check` found that the object equals its current version */
  readonly isUnchanged?: boolean;
  /** true if the thread did nothing, because it needs the CRD first */
  readonly lacksDefinition?: boolean;
}

/** A CRD for the thread. It is sent once, and later steps refer to it by the id in `definition`. */
export interface DefinitionInput {
  readonly definition: string;
  readonly json: string;
}

/** All servers of a process share this thread. It starts with the first large object. */
const thread = serverThread<object, unknown>();

export const runOnThread = async <Output>(input: object): Promise<Output> => (await thread.run(input)) as Output;

/** Runs a step. The thread gets the definition of a custom resource when it first needs it. */
export async function runStepOnThread(
  input: { readonly definition?: string | undefined },
  definition: object | undefined,
): Promise<StepOutput> {
  let output = await runOnThread<StepOutput>(input);
  while (output.lacksDefinition && input.definition !== undefined) {
    const definitionInput: DefinitionInput = { definition: input.definition, json: JSON.stringify(definition) };
    await runOnThread(definitionInput);
    output = await runOnThread<StepOutput>(input);
  }
  return output;
}

export function refusalOf({ refusal }: StepOutput): StatusError {
  const { code = 500, reason = '', message = '', details } = refusal ?? {};
  return new StatusError(code, reason, message, details);
}
