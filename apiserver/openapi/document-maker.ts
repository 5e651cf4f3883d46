/**
 * Creates OpenAPI documents on a separate thread. It caches the schemas of custom resources by the hash of their JSON.
 */
import type { ResourceInfo } from '../../api/schema/resources.ts';
import { exactJson } from '../../api/meta/large-integer.ts';
import { documentV2, documentV3 } from './documents.ts';
import { encodeDocumentV2 } from './v2-protobuf.ts';
import { KeptObjects } from '../thread/kept-objects.ts';

export type DocumentForm = 'v3' | 'v2' | 'v2-protobuf';

/** A resource whose schema is replaced by the schema's hash (in `schema`), because schemas can be large. */
export interface DescribedResource {
  readonly info: ResourceInfo;
  readonly schema?: string;
}

export type DocumentInput =
  | { readonly form: DocumentForm; readonly resources: readonly DescribedResource[] }
  | { readonly keep: string; readonly json: string };

export interface DocumentOutput {
  readonly body?: Uint8Array<ArrayBuffer>;
  /** the hashes of the schemas that are not cached. The caller must send these schemas, then repeat its request */
  readonly missing?: readonly string[];
}

export class DocumentMaker {
  readonly #schemas: KeptObjects<object>;

  /**
   * `charactersMax` limits the total JSON length of the cached schemas. Schemas that the latest document needs are
   * never evicted, even if they exceed the limit.
   */
  constructor(charactersMax?: number) {
    this.#schemas = new KeptObjects((schema) => schema, charactersMax);
  }

  run(input: DocumentInput): DocumentOutput {
    if ('keep' in input) {
      this.#schemas.keep(input.keep, input.json);
      return {};
    }
    const { form, resources } = input;
    const wanted = new Set(resources.flatMap(({ schema }) => schema ?? []));
    const missing = [...wanted].filter((hash) => !this.#schemas.has(hash));
    if (missing.length > 0) return { missing };
    const served = resources.map(({ info, schema }): ResourceInfo => {
      if (info.custom === undefined || schema === undefined) return info;
      return { ...info, custom: { ...info.custom, schema: this.#schemas.get(schema) } };
    });
    this.#schemas.trim(wanted);
    if (form === 'v2-protobuf') return { body: Uint8Array.from(encodeDocumentV2(documentV2(served))) };
    const document = form === 'v3' ? documentV3(served) : documentV2(served);
    return { body: Uint8Array.from(Buffer.from(exactJson(document))) };
  }
}
