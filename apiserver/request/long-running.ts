import type { RequestInfo } from './request-info.ts';

const subresources: ReadonlySet<string> = new Set(['attach', 'exec', 'log', 'portforward', 'proxy']);

/** True for watches and streams, which last as long as the client wants and do not count as in-flight requests. */
export const isLongRunning = ({ isResourceRequest, verb, subresource }: RequestInfo): boolean =>
  isResourceRequest && (verb === 'watch' || subresources.has(subresource));
