import { randomBytes } from 'node:crypto';
import { GrpcError, grpcCode } from '../../wire/grpc/server.ts';

/** Makes an id for a sandbox or a container, in the format of containerd and Docker. */
export const newId = (): string => randomBytes(32).toString('hex');

/** Finds a record by its id, or by a unique prefix of it. */
export function foundByPrefix<T extends { id: string }>(
  records: ReadonlyMap<string, T>,
  prefix: string,
): T | undefined {
  if (prefix === '' || records.has(prefix)) return records.get(prefix);
  const matches = [...records.values()].filter((record) => record.id.startsWith(prefix));
  return matches.length === 1 ? matches[0] : undefined;
}

/** Like `foundByPrefix`, but throws containerd's NotFound error. */
export function recordOf<T extends { id: string }>(kind: string, records: ReadonlyMap<string, T>, prefix: string): T {
  const found = foundByPrefix(records, prefix);
  if (found !== undefined) return found;
  throw new GrpcError(grpcCode.notFound, `an error occurred when try to find ${kind} "${prefix}": not found`);
}
