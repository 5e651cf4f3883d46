/**
 * A worker thread parses, defaults, validates and encodes large objects, because on the main thread that would delay
 * other requests too long.
 */
import { StatusError } from '../../api/meta/status.ts';
import type { Status } from '../../api/types/meta-v1.ts';
import { serverThread } from './server-thread.ts';

/** The result of one processing step that the thread ran on an object. */
export interface StepOutput {
  /** warnings for the client */
  readonly warnings: readonly string[];
  /** JSON; undefined if the object was refused */
  readonly object?: string;
  readonly refusal?: Status;
  /** true if both fields in the kind's `sharedParts` pointed to the same object. JSON loses that link */
  readonly sharesParts?: boolean;
  /** true if the step `check` found that the new object equals the stored one */
  readonly isUnchanged?: boolean;
  /** true if the thread did nothing, because it needs the CRD first */
  readonly lacksDefinition?: boolean;
}

/** A CRD for the thread. It is sent once, and later steps refer to it by the id in `definition`. */
export interface DefinitionInput {
  readonly definition: string;
  readonly json: string;
}

/** All servers of a process share this thread. It is started when the first large object arrives. */
const thread = serverThread<object, unknown>();

export const runOnThread = async <Output>(input: object): Promise<Output> => (await thread.run(input)) as Output;

/** Runs a step on the thread. If the thread lacks the object's CRD, sends the CRD and runs the step again. */
export async function runStepOnThread(
  input: { readonly definition?: string | undefined },
  crd: object | undefined,
): Promise<StepOutput> {
  let output = await runOnThread<StepOutput>(input);
  while (output.lacksDefinition && input.definition !== undefined) {
    const definitionInput: DefinitionInput = { definition: input.definition, json: JSON.stringify(crd) };
    await runOnThread(definitionInput);
    output = await runOnThread<StepOutput>(input);
  }
  return output;
}

export function refusalOf({ refusal }: StepOutput): StatusError {
  const { code = 500, reason = '', message = '', details } = refusal ?? {};
  return new StatusError(code, reason, message, details);
}
