import type { GrpcClient } from '../../wire/grpc/frames/grpc-client.ts';
import { GrpcJsClient } from '../../wire/grpc/grpc-js-client.ts';
import { type Layout, allReplicas } from '../state/layout/layout.ts';
import { mayAnswer } from '../processes/other-machines.ts';
import { memberEndpoint } from './call-member.ts';
import { missingMajority } from './majority.ts';

/** A handle for calling a store member's client API, on this machine or another one. */
export interface ReachedMember {
  /** identifies the member in the store's member list */
  readonly peerUrl: string;
  /** runs `call` with a client for the member; rejects with a GrpcError if the request fails */
  call<T>(call: (client: Pick<GrpcClient, 'unary'>) => Promise<T>): Promise<T>;
}

/** How a command reaches the members of a store. */
export interface StoreConnector {
  /** returns the members that might be reachable now */
  members(): readonly ReachedMember[];
  /** returns a problem that blocks all calls and that only the user can fix; undefined if waiting may help */
  obstacle(): string | undefined;
}

/** Reaches this machine's replicas directly, and those of other machines through this machine's `link` process. */
export const localStoreConnector = (layout: Layout): StoreConnector => ({
  members: () =>
    allReplicas(layout)
      .filter(({ name }) => mayAnswer(layout, name))
      .map((replica) => ({
        peerUrl: replica.peerUrl,
        async call(call) {
          const client = new GrpcJsClient(...memberEndpoint(layout, replica));
          return call(client).finally(() => client.close());
        },
      })),
  obstacle() {
    const missing = missingMajority(layout);
    return missing && `${missing}; or, if their data is permanently lost, run \`kuorum down\` and \`kuorum recover\``;
  },
});
