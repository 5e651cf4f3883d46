import type { MessageCodec } from '../../wire/grpc/server.ts';
import { criProto } from '../../wire/proto/cri.ts';
import { loadProto } from '../../wire/proto/load.ts';

const cri = loadProto(criProto);

export interface CriMethod {
  readonly name: string;
  /** `/runtime.v1.RuntimeService/Version` */
  readonly path: string;
  readonly serverStreams: boolean;
  readonly request: MessageCodec<unknown>;
  readonly response: MessageCodec<unknown>;
}

const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

let known: ReadonlyMap<string, CriMethod> | undefined;

/** Returns every method of CRI's RuntimeService and ImageService, by name. */
export function criMethods(): ReadonlyMap<string, CriMethod> {
  known ??= new Map(
    [...cri.methods.values()].map(({ path, kind, request, response }) => {
      const name = nameOf(path);
      return [name, { name, path, serverStreams: kind === 'server-stream', request, response }];
    }),
  );
  return known;
}
