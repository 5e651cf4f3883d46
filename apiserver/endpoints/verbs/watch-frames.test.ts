import t from 'tap';
import { tablePrinter } from '../../printers/table-printer.ts';
import { entries, entryFor } from '../../registry/registry.ts';
import type { RequestContext } from '../../request/request-context.ts';
import { CachedObject } from '../../storage/cached-object.ts';
import { encodeForStore } from '../../storage/stored-json.ts';
import type { Form } from '../negotiation.ts';
import { WatchFrames } from './watch-frames.ts';

const json: Form = { mediaType: 'application/json', as: 'object', pretty: false };
const metadata = { name: 'a', managedFields: [{ manager: 'm' }], labels: { a: 'b' } };

/** Returns a stored object as a watcher receives it, and whether the server had to decode it. */
function sent(form: Form): { object: unknown; isDecoded: boolean } {
  const value = encodeForStore({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { k: 'v' } });
  const stored = CachedObject.decode({ key: '/a', value, createRevision: 1, modRevision: 7, version: 1, lease: '0' });
  let isDecoded = false;
  Object.defineProperty(stored, 'object', { get: () => ((isDecoded = true), {}) });
  const printer = { table: () => ({}) as never };
  const frames = new WatchFrames({} as RequestContext, entryFor('', 'v1', 'configmaps')!, form, printer, () => 0);
  const frame = frames.event('ADDED', stored) as Uint8Array;
  return { object: (JSON.parse(Buffer.from(frame).toString()) as { object: unknown }).object, isDecoded };
}

void t.test('plain JSON is sent as it is stored, without decoding it', (t) => {
  const whole = {
    kind: 'ConfigMap',
    apiVersion: 'v1',
    metadata: { ...metadata, resourceVersion: '7' },
    data: { k: 'v' },
  };
  t.strictSame(sent(json), { object: whole, isDecoded: false });
  const { managedFields: _, ...slim } = whole.metadata;
  t.strictSame(sent({ ...json, slim: true }), { object: { ...whole, metadata: slim }, isDecoded: false });
  t.end();
});

void t.test('with includeObject=None, a Table of any kind still marks the end of the initial events', (t) => {
  const ctx = { query: new URLSearchParams('includeObject=None') } as unknown as RequestContext;
  for (const entry of entries) {
    const frames = new WatchFrames(ctx, entry, { ...json, as: 'table' }, tablePrinter, () => 0);
    t.match(Buffer.from(frames.bookmark(7, true)).toString(), /"k8s.io\/initial-events-end":"true"/, entry.info.kind);
    t.match(Buffer.from(frames.bookmark(8, false)).toString(), /"object":null/);
  }
  t.end();
});
