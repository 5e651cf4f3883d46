import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import { namespaceMode, type IdMapping, type NamespaceOption } from '../../cri/types.ts';

/** The range of host UIDs and GIDs that a pod's user namespace maps to. Root in the pod is `first` on the host. */
export interface PodIds {
  readonly first: number;
  readonly count: number;
}

const refuse = (why: string): GrpcError => new GrpcError(grpcCode.invalidArgument, why);

function onlyRange(kind: string, mappings: readonly IdMapping[] = []): PodIds {
  const [mapping, more] = mappings;
  if (mapping === undefined || more !== undefined) {
    throw refuse(`a pod with a user namespace needs exactly one mapping of ${kind}, not ${mappings.length}`);
  }
  const { hostId, containerId, length } = mapping;
  if (containerId !== 0 || length < 1)
    throw refuse(`the mapping of ${kind} must have at least one id and begin with the container's id 0`);
  return { first: hostId, count: length };
}

/** Returns undefined if the pod shares the host's user namespace. Throws for mappings that are not supported. */
export function podIdsOf({ usernsOptions }: Partial<NamespaceOption> = {}): PodIds | undefined {
  if (usernsOptions === undefined || usernsOptions.mode === namespaceMode.node) return undefined;
  if (usernsOptions.mode !== namespaceMode.pod) throw refuse('the user namespace mode must be POD or NODE');
  const users = onlyRange('uids', usernsOptions.uids);
  const groups = onlyRange('gids', usernsOptions.gids);
  if (users.first !== groups.first || users.count !== groups.count) {
    throw refuse('uids and gids of a user namespace must have the same mapping');
  }
  return users;
}

/** Returns the parts of an OCI configuration that put a container into the user namespace at `path`. */
export function inUserNamespace(path: string, ids: PodIds) {
  const { first, count } = ids;
  const mappings = [{ containerID: 0, hostID: first, size: count }];
  return {
    ids,
    namespace: { type: 'user', path },
    mappings: { uidMappings: mappings, gidMappings: mappings },
  } as const;
}
