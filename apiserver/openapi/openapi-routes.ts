import { withoutTrailingSlashes } from '../../base/http/trailing-slashes.ts';
import { newNotAcceptable } from '../../api/meta/status.ts';
import { sendTagged } from '../discovery/send-tagged.ts';
import { parseAccept, acceptsType } from '../request/accept.ts';
import type { NonResourceRoute } from '../request/non-resource-route.ts';
import { type RequestContext, sendPageNotFound } from '../request/request-context.ts';
import type { DocumentForm } from './document-maker.ts';
import { byGroupVersion, hashOf, type Served } from './documents.ts';
import { makeDocument } from './make-document.ts';
import { openapiV2AnsweredType, openapiV2ProtobufType } from './v2-protobuf.ts';

export interface OpenApiOptions {
  /** returns the index entries for the group versions that extension API servers serve */
  readonly elsewhere?: () => Record<string, { serverRelativeURL: string }>;
  readonly served: () => Served;
  /** resolves when `served` reflects all CustomResourceDefinitions in the store */
  readonly catchUp?: () => Promise<void>;
}

/** The maximum number of cached OpenAPI documents. Each group version has its own document. */
const cachedDocumentsMax = 64;
/** the maximum total size of the cached documents; the newest one stays even if it alone exceeds this */
const cachedBytesMax = 64 * 1024 * 1024;
const yearSeconds = 365 * 24 * 3600;

type Body = string | Uint8Array;

class DocumentCache {
  /** the newest document for each v3 path and each v2 format */
  readonly #bodies = new Map<string, { readonly hash: string; readonly body: Body }>();
  /** documents that are being created, so that concurrent requests wait for the same one */
  readonly #making = new Map<string, Promise<Body>>();

  /** Returns the document with this hash, and creates it if necessary. */
  async get(form: DocumentForm, hash: string, resources: Served, place: string = form): Promise<Body> {
    const key = `${form} ${hash}`;
    const kept = this.#bodies.get(place);
    const known = kept?.hash === hash ? kept.body : this.#making.get(key);
    if (known !== undefined) return known;
    const making = makeDocument(form, resources);
    this.#making.set(key, making);
    try {
      const body = await making;
      this.#bodies.delete(place);
      this.#bodies.set(place, { hash, body });
      this.#forget();
      return body;
    } finally {
      this.#making.delete(key);
    }
  }

  #forget(): void {
    let bytes = [...this.#bodies.values()].reduce((sum, { body }) => sum + body.length, 0);
    for (const [key, { body }] of this.#bodies) {
      const isEnough = this.#bodies.size <= cachedDocumentsMax && bytes <= cachedBytesMax;
      if (isEnough || this.#bodies.size === 1) return;
      this.#bodies.delete(key);
      bytes -= body.length;
    }
  }
}

const json = 'application/json';

/** Returns the media type in `types` that the client's Accept header prefers. Some clients encode `@` in it as %40. */
function negotiate(ctx: RequestContext, types: readonly string[]): string {
  ctx.reply.header('vary', 'Accept');
  for (const range of parseAccept(ctx.headers.accept?.replaceAll('%40', '@'))) {
    const type = types.find((ours) => acceptsType(range, ours));
    if (type !== undefined) return type;
  }
  throw newNotAcceptable(types);
}

async function sendIndex(options: OpenApiOptions, ctx: RequestContext): Promise<void> {
  negotiate(ctx, [json]);
  await options.catchUp?.();
  const paths = [...byGroupVersion(options.served())].map(([path, resources]) => [
    path,
    { serverRelativeURL: `/openapi/v3/${path}?hash=${hashOf(resources)}` },
  ]);
  ctx.reply.json(200, { paths: { ...(Object.fromEntries(paths) as object), ...options.elsewhere?.() } });
}

/**
 * Sends the OpenAPI v3 document of a group version.
 * Clients may cache it forever if the URL has the current hash; with an old hash, they get a redirect.
 */
async function sendDocument(options: OpenApiOptions, cache: DocumentCache, ctx: RequestContext): Promise<void> {
  negotiate(ctx, [json]);
  await options.catchUp?.();
  const path = withoutTrailingSlashes(ctx.info.path.replace(/^\/openapi\/v3\//, ''));
  const resources = byGroupVersion(options.served()).get(path);
  if (resources === undefined) {
    sendPageNotFound(ctx);
    return;
  }
  const hash = hashOf(resources);
  const asked = ctx.query.get('hash');
  if (asked !== null && asked !== hash) {
    ctx.reply.header('location', `/openapi/v3/${path}?hash=${hash}`);
    ctx.reply.send(301, 'text/plain; charset=utf-8', '');
    return;
  }
  // Create the document before setting cache-control, or clients would also cache an error or a timeout for a year.
  const body = asked === null ? undefined : await cache.get('v3', hash, resources, path);
  if (asked !== null) ctx.reply.header('cache-control', `public, max-age=${yearSeconds}, immutable`);
  await sendTagged(ctx, hash, json, async () => body ?? cache.get('v3', hash, resources, path));
}

/** The media types under which clients request the protobuf format. */
const protobufNames = [
  openapiV2ProtobufType,
  openapiV2AnsweredType,
  'application/com.github.googleapis.gnostic.OpenAPIv2+protobuf',
];

async function sendV2(options: OpenApiOptions, cache: DocumentCache, ctx: RequestContext): Promise<void> {
  const type = negotiate(ctx, [json, ...protobufNames]);
  await options.catchUp?.();
  const served = options.served();
  const hash = hashOf(served);
  if (type === json) {
    await sendTagged(ctx, hash, type, () => cache.get('v2', hash, served));
  } else {
    // Both formats have the same URL, so their ETags must differ.
    await sendTagged(ctx, `${hash}-pb`, openapiV2AnsweredType, () => cache.get('v2-protobuf', hash, served));
  }
}

/** Routes for /openapi/v3 with a document per group version, and for /openapi/v2 as JSON and protobuf. */
export function openApiRoutes(options: OpenApiOptions): NonResourceRoute[] {
  const cache = new DocumentCache();
  return [
    { path: '/openapi/v3', match: 'exact', handle: (ctx) => sendIndex(options, ctx) },
    { path: '/openapi/v3/', match: 'prefix', handle: (ctx) => sendDocument(options, cache, ctx) },
    { path: '/openapi/v2', match: 'exact', handle: (ctx) => sendV2(options, cache, ctx) },
  ];
}
