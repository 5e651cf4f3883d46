import { contentHash, contentLength } from '../../base/crypto/content-hash.ts';
import { exactJson } from '../../api/meta/large-integer.ts';
import type { ResourceInfo } from '../../api/schema/resources.ts';
import type { DescribedResource, DocumentForm, DocumentInput, DocumentOutput } from './document-maker.ts';
import { serverThread } from '../thread/server-thread.ts';
import { documentV3, type Served } from './documents.ts';

/** a v3 document is created on the main thread if its custom schemas total fewer characters than this */
const longCharacters = 64 * 1024;

/**
 * All API servers in the process share this worker thread. Large API objects are handled by a different thread,
 * so that creating a large OpenAPI document does not delay requests for objects.
 */
const thread = serverThread<DocumentInput, DocumentOutput>();

const schemaOf = ({ custom }: ResourceInfo): object | undefined => custom?.schema;

function described(info: ResourceInfo): DescribedResource {
  const schema = schemaOf(info);
  if (info.custom === undefined || schema === undefined) return { info };
  return { info: { ...info, custom: { ...info.custom, schema: undefined } }, schema: contentHash(schema) };
}

/**
 * Creates the body of an OpenAPI document. All v2 documents and large v3 documents are created on a worker thread. The
 * worker caches the custom schemas, so each is sent to it only once.
 */
export async function makeDocument(form: DocumentForm, resources: Served): Promise<string | Uint8Array> {
  const schemas = resources.flatMap((info) => schemaOf(info) ?? []);
  const characters = schemas.reduce((sum, schema) => sum + contentLength(schema), 0);
  if (form === 'v3' && characters < longCharacters) return exactJson(documentV3(resources));
  const input = { form, resources: resources.map(described) };
  for (;;) {
    const { body, missing = [] } = await thread.run(input);
    if (body !== undefined) return body;
    for (const schema of schemas) {
      const hash = contentHash(schema);
      if (missing.includes(hash)) await thread.run({ keep: hash, json: JSON.stringify(schema) });
    }
  }
}
