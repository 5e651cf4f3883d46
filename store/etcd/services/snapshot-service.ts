import { createHash } from 'node:crypto';
import type { Method, ServerStream } from '../../../wire/grpc/server.ts';
import type { SnapshotResponse } from '../../../wire/proto/etcd-types.ts';
import type { Loose } from '../../../wire/proto/load.ts';
import { type BoltBucket, planBolt, writeBolt } from '../../bolt/bolt-writer.ts';
import { backupBuckets } from '../backup/backup-export.ts';
import { etcdError } from '../state-machine/errors.ts';
import { needsLeader, streaming } from './service.ts';
import type { MemberContext } from '../driver/member-context.ts';
import { storageVersion } from '../options/version.ts';

type Stream = ServerStream<unknown, Loose<SnapshotResponse>>;

const blobBytesMax = 64 * 1024;

/** Wraps a bucket so that reading it throws once the client has disconnected. */
const abortable = (bucket: BoltBucket, signal: AbortSignal): BoltBucket => ({
  name: bucket.name,
  async *entries() {
    for await (const batch of bucket.entries()) {
      signal.throwIfAborted();
      yield batch;
    }
  },
});

/** Sends the blobs with backpressure, followed by their SHA-256. */
async function sendBlobs(stream: Stream, blobs: AsyncIterable<Uint8Array>, total: number): Promise<void> {
  const hash = createHash('sha256');
  let remainingBytes = total;
  const send = async (blob: Uint8Array): Promise<void> => {
    if (!stream.send({ remainingBytes, blob, version: storageVersion })) await stream.drained();
    stream.signal.throwIfAborted();
  };
  for await (const chunk of blobs) {
    hash.update(chunk);
    for (let at = 0; at < chunk.length; at += blobBytesMax) {
      const blob = chunk.subarray(at, at + blobBytesMax);
      remainingBytes -= blob.length;
      await send(blob);
    }
  }
  await send(hash.digest());
}

/**
 * Sends a consistent copy of the store as a bbolt file, followed by its SHA-256, like etcd. It reads the backend twice
 * in small pieces: first to plan the file, then to send it at the client's pace. So it needs little memory and does not
 * block other work.
 */
async function sendSnapshot(context: MemberContext, stream: Stream): Promise<void> {
  const { stateMachine, node, log } = context;
  if (needsLeader(stream) && node.status().leader === '') throw etcdError('no-leader');
  const { snapshot, swept } = await stateMachine.openBackup();
  try {
    const { term, confState } = node.status();
    const buckets = backupBuckets(snapshot, { term, confState, swept });
    const plan = await planBolt(buckets.map((bucket) => abortable(bucket, stream.signal)));
    log.info({ bytes: plan.bytes, peer: stream.peer }, 'sending a snapshot of the store to a client');
    await sendBlobs(stream, writeBolt(plan), plan.bytes);
    log.info({ bytes: plan.bytes, peer: stream.peer }, 'sent a snapshot of the store to a client');
  } finally {
    await snapshot.close();
  }
}

/** As in etcd, learners serve snapshots too. */
export const snapshotMethods = (context: MemberContext): Method[] => [
  streaming('/etcdserverpb.Maintenance/Snapshot', (stream: Stream) => sendSnapshot(context, stream)),
];
