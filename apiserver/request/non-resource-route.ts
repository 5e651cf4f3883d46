import type { RequestContext } from './request-context.ts';

/** A route for non-resource paths: discovery, OpenAPI, health, metrics, version. */
export interface NonResourceRoute {
  /** the whole path, or a prefix ending in `/`; the longest match wins */
  readonly path: string;
  readonly match: 'exact' | 'prefix';
  /** default GET and HEAD */
  readonly methods?: readonly string[];
  handle(ctx: RequestContext): void | Promise<void>;
}
