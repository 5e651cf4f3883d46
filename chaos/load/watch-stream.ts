import type { WatchRequest as WireRequest, WatchResponse as WireResponse } from '../../wire/proto/etcd-types.ts';
import type { Loose } from '../../wire/proto/load.ts';
import type { WatchRequest, WatchResponse } from '../../check/history.ts';
import { eventOf, watchMessage } from '../../check/wire.ts';
import type { StoreClient } from '../cluster/store-client.ts';
import { status } from '@grpc/grpc-js';

export type WatchMessage = Omit<WatchResponse, 'time'>;

function messageOf(response: WireResponse): WatchMessage {
  const revision = response.header?.revision ?? 0;
  if (response.canceled) {
    const { compactRevision, cancelReason: reason } = response;
    return { kind: 'canceled', revision, compactRevision, reason };
  }
  if (response.created) return { kind: 'created', revision };
  if (response.events.length === 0) return { kind: 'progress', revision };
  const events = response.events.map(({ type, kv, prevKv }) => eventOf({ type, kv: kv!, prevKv }));
  return { kind: 'events', revision, events, ...(response.fragment && { fragment: true }) };
}

export interface OpenWatch {
  requestProgress(): void;
  cancel(): void;
}

/** Opens a watch on its own stream. Calls `onEnd` once when the stream ends, with the error's message or ''. */
export function openWatch(
  client: StoreClient,
  request: WatchRequest,
  onMessage: (message: WatchMessage) => void,
  onEnd: (reason: string) => void,
): OpenWatch {
  const stream = client.stream<WireResponse>('Watch/Watch');
  const send = (message: Loose<WireRequest>): void => void stream.write(message);
  stream.on('data', (response: WireResponse) => onMessage(messageOf(response)));
  stream.on('status', ({ code, details }) => onEnd(code === status.OK ? '' : details));
  send({ createRequest: watchMessage(request, 0) }); // with the id 0, the store chooses one
  return {
    requestProgress: () => send({ progressRequest: {} }),
    cancel: () => stream.cancel(),
  };
}
