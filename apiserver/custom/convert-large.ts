import type { KubeObject } from '../../api/meta/kube-object.ts';
import { runStepOnThread } from '../thread/object-thread.ts';

/** A request to convert a large custom object between its stored form and a served API version. */
export interface ConversionInput {
  readonly into: 'shown' | 'stored';
  readonly json: string;
  /** the API version in which clients see the object */
  readonly version: string;
  /** identifies the object's CustomResourceDefinition */
  readonly definition: string;
}

interface Definition {
  readonly version: string;
  readonly identity: string;
  readonly definition: object;
}

/** Converts a custom object on another thread, between its stored form and the version that clients see. */
export async function convertLarge(
  json: string,
  into: ConversionInput['into'],
  { version, identity, definition }: Definition,
): Promise<KubeObject> {
  const input: ConversionInput = { json, into, version, definition: identity };
  return JSON.parse((await runStepOnThread(input, definition)).object ?? '') as KubeObject;
}
