import * as grpc from '@grpc/grpc-js';
import type { NodeId } from '../../core/types.ts';
import { identityFields, type Identity, type Lane } from '../transport/peer-protocol.ts';

// Connects with grpc-js, as a peer with another implementation of gRPC would.

const asBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
const asIs = (bytes: Buffer): Uint8Array => bytes;

export function identityMetadata(own: Identity, to: NodeId, lane: Lane): grpc.Metadata {
  const metadata = new grpc.Metadata();
  for (const [name, value] of Object.entries(identityFields(own, to, lane))) metadata.set(name, value);
  return metadata;
}

export function openStream(url: string, path: string, metadata: grpc.Metadata) {
  const client = new grpc.Client(new URL(url).host, grpc.credentials.createInsecure());
  const call = client.makeBidiStreamRequest<Uint8Array, Uint8Array>(path, asBuffer, asIs, metadata, {});
  return { call, close: () => client.close() };
}
