/** The entry point of the API server's worker threads. It runs tasks in order, and returns each output or error. */
import { parentPort } from 'node:worker_threads';
import { parseObject } from '../../api/codec/body.ts';
import type { CustomResourceDefinition } from '../../api/types/apiextensions-v1.ts';
import { customEntries } from '../custom/custom-entries.ts';
import { nameConverter } from '../custom/stored-form.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { entryFor } from '../registry/registry.ts';
import type { Answer } from '../thread/compute-thread.ts';
import { KeptObjects } from '../thread/kept-objects.ts';
import { encoded, runStep } from './object-steps.ts';
import type { BodyStep, EncodingInput, EncodingOutput } from '../endpoints/large-bodies.ts';
import type { ObjectStep } from '../objects/large-steps.ts';
import type { ConversionInput } from '../custom/convert-large.ts';
import type { DefinitionInput, StepOutput } from '../thread/object-thread.ts';
import { DocumentMaker, type DocumentInput, type DocumentOutput } from '../openapi/document-maker.ts';

type Input = BodyStep | ObjectStep | ConversionInput | DefinitionInput | EncodingInput | DocumentInput;
type Output = StepOutput | EncodingOutput | DocumentOutput;

const documents = new DocumentMaker();
/** The resource entries of each CRD. Objects that need a conversion webhook are never converted here. */
const definitions = new KeptObjects(
  (definition) => customEntries(definition as CustomResourceDefinition, nameConverter).entries,
);

async function stepOutput(input: BodyStep | ObjectStep): Promise<StepOutput> {
  const { group, version, resource, definition } = input;
  if (definition !== undefined && !definitions.has(definition)) return { warnings: [], lacksDefinition: true };
  const entry =
    definition === undefined
      ? entryFor(group, version, resource)
      : definitions.get(definition)?.find(({ info }) => info.version === version);
  if (entry === undefined) throw new Error(`no resource ${resource} in ${group}/${version}`);
  return runStep(entry, input);
}

async function convertedOutput({ definition, version, into, json }: ConversionInput): Promise<StepOutput> {
  if (!definitions.has(definition)) return { warnings: [], lacksDefinition: true };
  const codec = definitions.get(definition)?.find(({ info }) => info.version === version)?.custom?.codec;
  if (codec === undefined) throw new Error(`the definition has no version ${version}`);
  const object = parseObject(json) as KubeObject;
  const [converted] = into === 'shown' ? await codec.fromStored([object]) : [await codec.toStored(object)];
  return { warnings: [], object: JSON.stringify(converted) };
}

async function outputOf(input: Input): Promise<Output> {
  if ('step' in input) return stepOutput(input);
  if ('into' in input) return convertedOutput(input);
  if ('form' in input && 'json' in input) return encoded(input);
  if (!('definition' in input)) return documents.run(input);
  definitions.keep(input.definition, input.json);
  definitions.trim(new Set([input.definition]));
  return { warnings: [] };
}

async function answer({ id, input }: { readonly id: number; readonly input: Input }): Promise<void> {
  let answered: Answer<Output>;
  try {
    answered = { id, output: await outputOf(input) };
  } catch (error) {
    answered = { id, error };
  }
  const { output } = answered;
  const isLong = output !== undefined && 'body' in output && output.body !== undefined;
  parentPort?.postMessage(answered, isLong ? [output.body.buffer] : []);
}

parentPort?.on('message', (call: Parameters<typeof answer>[0]) => void answer(call));
