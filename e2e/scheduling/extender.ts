import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import type { Pod } from '../../api/types/core-v1.ts';

interface BindRequest {
  readonly PodUID: string;
  readonly Node: string;
}
interface FilterRequest {
  readonly Pod: Pod;
  readonly NodeNames: readonly string[];
}

/**
 * For a pod with this annotation, the extender accepts all nodes, records the scheduler's choice, and fails the
 * binding. For other pods, it rejects all nodes.
 */
export const failBindingAnnotation = 'test/choose';

export interface RecordingExtender {
  readonly url: string;
  /** by pod uid: the nodes that passed all plugins in the last attempt */
  readonly passed: ReadonlyMap<string, readonly string[]>;
  /** by pod uid: the node that the pod would have been bound to */
  readonly chosen: ReadonlyMap<string, string>;
  stop(): void;
}

/** Starts an extender that records the nodes that pass a scheduler's filters, and the chosen node. It binds no pod. */
export async function startRecordingExtender(): Promise<RecordingExtender> {
  const passed = new Map<string, readonly string[]>();
  const chosen = new Map<string, string>();
  const filter = ({ Pod: { metadata }, NodeNames }: FilterRequest): object => {
    passed.set(metadata?.uid ?? '', [...NodeNames].sort());
    return { NodeNames: metadata?.annotations?.[failBindingAnnotation] ? NodeNames : [] };
  };
  const bind = ({ PodUID, Node }: BindRequest): object => {
    chosen.set(PodUID, Node);
    return { Error: 'only recorded' };
  };
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const asked = (await json(request)) as FilterRequest & BindRequest;
    response.setHeader('Content-Type', 'application/json');
    response.end(JSON.stringify(request.url === '/bind' ? bind(asked) : filter(asked)));
  };
  const server = createServer((request, response) => void answer(request, response));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    url,
    passed,
    chosen,
    stop() {
      server.close();
      server.closeAllConnections();
    },
  };
}
