import { readFileSync, readdirSync } from 'node:fs';
import { extname, join } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';

const types: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.woff2': 'font/woff2',
};

export interface PageFile {
  readonly type: string;
  readonly content: Buffer;
  /** true if the server inserts a new CSP nonce for styles each time it sends this file */
  readonly hasNonce: boolean;
  /** returns the gzipped content, which the first call computes and caches */
  gzipped(): Promise<Buffer>;
}

/** The files of the built page by URL path. Files with an extension that is not in `types` are not served. */
export function readPageFiles(folder: string): ReadonlyMap<string, PageFile> {
  const files = new Map<string, PageFile>();
  for (const name of readdirSync(folder)) {
    const type = types[extname(name)];
    if (type === undefined) continue;
    const content = readFileSync(join(folder, name));
    let compressed: Promise<Buffer> | undefined;
    files.set(name === 'index.html' ? '/' : `/${name}`, {
      type,
      content,
      hasNonce: name === 'index.html',
      gzipped: () => (compressed ??= promisify(gzip)(content)),
    });
  }
  return files;
}
