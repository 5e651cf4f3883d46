import { encodeWatchEvent, frame, watchEventOf } from '../../../api/codec/protobuf.ts';
import { goJson } from '../../../api/meta/go-text.ts';
import { apiVersionOf } from '../../../api/schema/schema.ts';
import type { Status } from '../../../api/types/meta-v1.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type { Printer } from '../../printers/printer.ts';
import type { RequestContext } from '../../request/request-context.ts';
import type { ResourceEntry } from '../../registry/resource-entry.ts';
import type { CachedObject } from '../../storage/cached-object.ts';
import { largeBytes } from '../../storage/large-bytes.ts';
import { encodeLarge } from '../large-bodies.ts';
import { initialEventsEnd, partialOf, tableOf } from '../answer.ts';
import type { Form } from '../negotiation.ts';
import { gvkOf } from '../../registry/resource-names.ts';
import { inRequestedVersion } from '../../objects/stored-version.ts';

export type EventType = 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';

const encoder = new TextEncoder();
const statusKind = { group: '', version: 'v1', kind: 'Status' };
const partialKind = { group: 'meta.k8s.io', version: 'v1', kind: 'PartialObjectMetadata' };

const jsonFrame = (type: EventType, json: string): Uint8Array =>
  encoder.encode(`{"type":"${type}","object":${json}}\n`);

/** Encodes events in the client's format. Watches with the same format share the encoded bytes, except for Tables. */
export class WatchFrames {
  readonly #ctx: RequestContext;
  readonly #entry: ResourceEntry;
  readonly #form: Form;
  readonly #printer: Printer;
  readonly #nowMs: () => number;
  #isFirst = true;

  constructor(ctx: RequestContext, entry: ResourceEntry, form: Form, printer: Printer, nowMs: () => number) {
    this.#ctx = ctx;
    this.#entry = entry;
    this.#form = form;
    this.#printer = printer;
    this.#nowMs = nowMs;
  }

  get contentType(): string {
    return this.isProtobuf ? `${this.#form.mediaType};stream=watch` : this.#form.mediaType;
  }

  get isProtobuf(): boolean {
    return this.#form.mediaType === 'application/vnd.kubernetes.protobuf';
  }

  event(type: EventType, stored: CachedObject): Uint8Array | Promise<Uint8Array> {
    const shown = inRequestedVersion(this.#entry, stored);
    if (this.#form.as === 'table') return jsonFrame(type, goJson(this.#table(shown.object)));
    const form = `${this.#form.mediaType} ${this.#form.as} ${this.#form.slim} ${type}`;
    if (this.isProtobuf && this.#form.as === 'object' && stored.storedBytes >= largeBytes) {
      return shown.encoded(form, () => this.#encodeElsewhere(type, shown));
    }
    return shown.encoded(form, () => this.#encode(type, shown));
  }

  /** Encodes a large object on another thread, because protobuf encoding would block the event loop. */
  async #encodeElsewhere(type: EventType, shown: CachedObject): Promise<Uint8Array> {
    return frame(watchEventOf(type, await encodeLarge(shown.json, this.#form)));
  }

  #encode(type: EventType, shown: CachedObject): Uint8Array {
    const isPartial = this.#form.as === 'partial';
    if (!isPartial && !this.isProtobuf) return jsonFrame(type, (this.#form.slim ? shown.slim : shown).json);
    const object = isPartial ? partialOf(shown.object) : shown.object;
    if (!this.isProtobuf) return jsonFrame(type, goJson(object));
    return frame(encodeWatchEvent(type, object, isPartial ? partialKind : gvkOf(this.#entry)));
  }

  /** Makes a Table. Only the first Table of a watch has column definitions. */
  #table(object: KubeObject): KubeObject {
    const noHeaders = !this.#isFirst;
    this.#isFirst = false;
    const resourceVersion = object.metadata?.resourceVersion ?? '';
    return tableOf(this.#ctx, this.#printer, this.#entry, [object], {
      resourceVersion,
      noHeaders,
      nowMs: this.#nowMs(),
    });
  }

  bookmark(revision: number, endsInitialEvents: boolean): Uint8Array {
    const annotations = endsInitialEvents ? { [initialEventsEnd]: 'true' } : undefined;
    const { info } = this.#entry;
    const object: KubeObject = {
      kind: info.kind,
      apiVersion: apiVersionOf(info),
      metadata: { resourceVersion: String(revision), ...(annotations && { annotations }) },
    };
    if (this.#form.as === 'table') return jsonFrame('BOOKMARK', JSON.stringify(this.#table(object)));
    const isPartial = this.#form.as === 'partial';
    const shown = isPartial ? partialOf(object) : object;
    if (this.isProtobuf) {
      return frame(encodeWatchEvent('BOOKMARK', shown, isPartial ? partialKind : gvkOf(this.#entry)));
    }
    return jsonFrame('BOOKMARK', JSON.stringify(shown));
  }

  error(status: Status): Uint8Array {
    if (this.isProtobuf) return frame(encodeWatchEvent('ERROR', status, statusKind));
    return jsonFrame('ERROR', JSON.stringify(status));
  }
}
