import { type Method, grpcCode } from '../../../wire/grpc/server.ts';
import type { ProtoFile, ProtoFiles } from '../../../wire/proto/descriptors.ts';
import { etcdProto } from '../../../wire/proto/etcd.ts';
import type { ServerReflectionRequest, ServerReflectionResponse } from '../../../wire/proto/etcd-services-types.ts';
import type { Loose } from '../../../wire/proto/load.ts';
import { streaming } from './service.ts';

type Answer = Loose<ServerReflectionResponse>;

/** built on demand, because most members never get a reflection request */
let files: Promise<ProtoFiles> | undefined;
const protoFiles = (): Promise<ProtoFiles> =>
  (files ??= import('../../../wire/proto/descriptors.ts').then(({ describeProtos }) => describeProtos(etcdProto)));

const notFound = (errorMessage: string): Answer => ({ errorResponse: { errorCode: grpcCode.notFound, errorMessage } });

/**
 * One reflection stream. It answers with the requested file, followed by those of its dependencies that it has not sent
 * yet.
 */
class Conversation {
  readonly #files: ProtoFiles;
  readonly #served: ReadonlySet<string>;
  readonly #sent = new Set<string>();

  constructor(found: ProtoFiles, served: ReadonlySet<string>) {
    this.#files = found;
    this.#served = served;
  }

  answer(request: ServerReflectionRequest): Answer {
    const { fileByFilename, fileContainingSymbol, fileContainingExtension, allExtensionNumbersOfType } = request;
    if (request.listServices !== undefined) {
      const service = this.#files.services.filter((name) => this.#served.has(name)).map((name) => ({ name }));
      return { listServicesResponse: { service } };
    }
    if (fileByFilename !== undefined) return this.#file(this.#files.byName(fileByFilename), fileByFilename);
    if (fileContainingSymbol !== undefined) {
      return this.#file(this.#files.declaring(fileContainingSymbol), fileContainingSymbol);
    }
    // our protos have no extensions
    if (allExtensionNumbersOfType !== undefined) {
      return this.#files.declaring(allExtensionNumbersOfType) === undefined
        ? notFound(`unknown type ${allExtensionNumbersOfType}`)
        : { allExtensionNumbersResponse: { baseTypeName: allExtensionNumbersOfType } };
    }
    if (fileContainingExtension !== undefined)
      return notFound(`${fileContainingExtension.containingType} has no extensions`);
    return { errorResponse: { errorCode: grpcCode.invalidArgument, errorMessage: 'the reflection request is empty' } };
  }

  #file(file: ProtoFile | undefined, asked: string): Answer {
    if (file === undefined) return notFound(`${asked} is not known`);
    const fileDescriptorProto: Uint8Array[] = [];
    this.#collect(file, fileDescriptorProto);
    // always send the requested file, even if this stream has sent it before
    return {
      fileDescriptorResponse: {
        fileDescriptorProto: fileDescriptorProto.length > 0 ? fileDescriptorProto : [file.bytes],
      },
    };
  }

  #collect(file: ProtoFile, into: Uint8Array[]): void {
    if (this.#sent.has(file.name)) return;
    this.#sent.add(file.name);
    into.push(file.bytes);
    for (const name of file.dependencies) {
      const dependency = this.#files.byName(name);
      if (dependency !== undefined) this.#collect(dependency, into);
    }
  }
}

/** Both versions of grpc.reflection, for tools like grpcurl. `methods` are all other served methods. */
export function reflectionMethods(methods: readonly Method[]): Method[] {
  const paths = ['v1', 'v1alpha'].map((v) => `/grpc.reflection.${v}.ServerReflection/ServerReflectionInfo`);
  const servicesServed = (): Set<string> =>
    new Set([...methods.map(({ path }) => path), ...paths].map((path) => path.split('/')[1] ?? ''));
  return paths.map((path) =>
    streaming<ServerReflectionRequest, Answer>(path, async (stream) => {
      const conversation = new Conversation(await protoFiles(), servicesServed());
      for await (const request of stream.requests) {
        stream.send({ validHost: request.host, originalRequest: request, ...conversation.answer(request) });
        await stream.drained();
      }
    }),
  );
}
