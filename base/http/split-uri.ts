/** Splits `/a?b=c?d` into the path `/a` and the query `b=c?d`, which is undefined without a question mark. */
export function splitUri(uri: string): { readonly path: string; readonly query: string | undefined } {
  const at = uri.indexOf('?');
  return at < 0 ? { path: uri, query: undefined } : { path: uri.slice(0, at), query: uri.slice(at + 1) };
}
