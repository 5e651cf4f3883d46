/** For tests: reads Maintenance.Snapshot over real gRPC. */
import * as grpc from '@grpc/grpc-js';
import { createHash } from 'node:crypto';
import { systemClock } from '../../../base/clock.ts';
import type { SnapshotResponse } from '../../../wire/proto/etcd-types.ts';
import { etcd } from '../state-machine/command.ts';

/** a long timeout, because busy machines are slow */
const timeoutMs = 60_000;
const path = '/etcdserverpb.Maintenance/Snapshot';

/** Yields the responses. The stream has backpressure, so it pauses while the caller does not read. */
export async function* snapshotResponses(url: string, metadata = {}): AsyncGenerator<SnapshotResponse> {
  const client = new grpc.Client(new URL(url).host, grpc.credentials.createInsecure());
  const { request, response } = etcd.methods.get(path)!;
  try {
    const call = client.makeServerStreamRequest(
      path,
      (message: object) => Buffer.from(request.encode(message as never)),
      (buffer: Buffer) => response.decode(buffer) as SnapshotResponse,
      {},
      grpc.Metadata.fromHttp2Headers(metadata),
      { deadline: systemClock.nowMs() + timeoutMs },
    );
    yield* call as AsyncIterable<SnapshotResponse>;
  } finally {
    client.close();
  }
}

/** Downloads the whole snapshot file, checks its hash, and returns the file. */
export async function takeSnapshot(url: string, metadata = {}): Promise<Buffer> {
  const blobs: Uint8Array[] = [];
  for await (const { blob, remainingBytes } of snapshotResponses(url, metadata)) {
    blobs.push(blob);
    if (blob.length === 0) throw new Error(`an empty blob, ${remainingBytes} bytes remain`);
  }
  const bytes = Buffer.concat(blobs);
  const content = bytes.subarray(0, -32);
  const hash = createHash('sha256').update(content).digest();
  if (content.length % 512 !== 0 || !hash.equals(bytes.subarray(-32))) throw new Error('no SHA-256 at the end');
  return bytes;
}
