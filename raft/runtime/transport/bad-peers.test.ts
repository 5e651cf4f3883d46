import * as grpc from '@grpc/grpc-js';
import { pack } from 'msgpackr';
import t from 'tap';
import { silentLog, type Log } from '../../../base/log.ts';
import type { Message } from '../../core/types.ts';
import { definedFields } from '../testing/defined-fields.ts';
import { encodeMessages } from './message-codec.ts';
import { identityMetadata, openStream } from '../testing/grpc-js-peer.ts';
import { messagesPath } from './peer-protocol.ts';
import { Transport } from './transport.ts';

const own = { id: 'b', clusterId: 'c' };
const stranger = { id: 'a', clusterId: 'c' };
const good: Message = { type: 'heartbeat', from: 'a', to: 'b', term: 1, commit: 1 };

/** A message in wire format, so that tests can corrupt single fields. */
const wire = (change: Record<number, unknown> = {}): unknown[] => {
  const fields: unknown[] = [4, 'a', 'b', 1, 1, 1, [], 1, null, null, null, null, null];
  for (const [i, value] of Object.entries(change)) fields[Number(i)] = value;
  return fields;
};

const cases: Readonly<Record<string, { bytes: Uint8Array; says: RegExp }>> = {
  'random bytes': { bytes: Buffer.from('c1ff00d9a7', 'hex'), says: /not msgpack|something other than a batch/ },
  nothing: { bytes: new Uint8Array(0), says: /not msgpack|something other than a batch/ },
  'a string': { bytes: pack('hello'), says: /something other than a batch of messages/ },
  'a batch of numbers': { bytes: pack([1, 2]), says: /something other than a message/ },
  'a message type from a future version': { bytes: pack([wire({ 0: 99 })]), says: /unknown type 99/ },
  'an entry type from a future version': {
    bytes: pack([wire({ 6: [[1, 2, 7, Buffer.from('x')]] })]),
    says: /entry of the unknown type 7/,
  },
  'a term that is not a number': { bytes: pack([wire({ 3: 'two' })]), says: /whose term is invalid/ },
  'a term below 0': { bytes: pack([wire({ 3: -1 })]), says: /whose term is invalid/ },
  'a term beyond 2^53': { bytes: pack([wire({ 3: 2 ** 60 })]), says: /whose term is invalid/ },
  'entries with a gap': {
    bytes: pack([
      wire({
        6: [
          [1, 2, 0, Buffer.from('x')],
          [1, 4, 0, Buffer.from('x')],
        ],
      }),
    ]),
    says: /whose entries is invalid/,
  },
  'an entry without data': { bytes: pack([wire({ 6: [[1, 2, 0]] })]), says: /whose entries is invalid/ },
  'a snapshot without a configuration': { bytes: pack([wire({ 0: 8, 11: { index: 1, term: 1 } })]), says: /snapshot/ },
};

async function listen(t: { teardown(fn: () => unknown): unknown }) {
  const messages: Message[] = [];
  const warnings: { peer?: string; error?: string }[] = [];
  const log: Log = { ...silentLog, warn: (fields) => void warnings.push(fields) };
  const transport = await Transport.start({
    own,
    listenUrls: ['http://127.0.0.1:0'],
    tls: undefined,
    log,
    events: {
      onMessages: (batch) => void messages.push(...batch),
      onPeerClosed: () => {},
      onUnreachable: () => {},
      onPeerUp: () => {},
      onSnapshot: () => Promise.resolve(),
    },
    dropMessage: undefined,
  });
  t.teardown(() => transport.close());
  return { url: `http://127.0.0.1:${transport.ports[0]}`, messages, warnings };
}

/** Sends the batches on one stream; resolves with the stream's final status. */
async function speak(url: string, metadata: grpc.Metadata, batches: readonly Uint8Array[], endsItself = false) {
  const { call, close } = openStream(url, messagesPath, metadata);
  call.on('error', () => {});
  call.resume();
  const status = new Promise<grpc.StatusObject>((resolve) => call.on('status', resolve));
  for (const bytes of batches) call.write(bytes);
  if (endsItself) call.end();
  const ended = await status;
  close();
  return ended;
}

void t.test('malformed messages from a peer are refused with the reason, and never reach Raft', async (t) => {
  const { url, messages, warnings } = await listen(t);
  for (const [name, { bytes, says }] of Object.entries(cases)) {
    const { code, details } = await speak(url, identityMetadata(stranger, 'b', 'urgent'), [bytes]);
    t.equal(code, grpc.status.FAILED_PRECONDITION, name);
    t.match(details, /^member b refuses a message from member a: .*same version\?$/, name);
    t.match(details, says, name);
    t.match(warnings.pop(), { peer: 'a', error: says }, `${name}: the receiver logs the reason too`);
  }
  t.strictSame(messages, []);
  await speak(url, identityMetadata(stranger, 'b', 'urgent'), [encodeMessages([good])], true);
  t.strictSame(messages.map(definedFields), [good], 'valid messages are still delivered');
});

void t.test('a peer with a wrong or missing protocol, cluster ID or member ID is refused at once', async (t) => {
  const { url, messages } = await listen(t);
  const changed = (name: string, value: string): grpc.Metadata => {
    const metadata = identityMetadata(stranger, 'b', 'urgent');
    metadata.set(name, value);
    return metadata;
  };
  const strangers: Record<string, [grpc.Metadata, RegExp]> = {
    'a future protocol': [
      changed('kuorum-protocol', '2'),
      /peer protocol 2 is not supported; this member uses protocol 1/,
    ],
    'another cluster': [changed('kuorum-cluster-id', 'x'), /cluster ID mismatch/],
    'addressed to another member': [changed('kuorum-to', 'x'), /member ID mismatch/],
    ourselves: [changed('kuorum-from', 'b'), /cannot be a peer/],
    'no metadata': [new grpc.Metadata(), /peer protocol unknown/],
  };
  for (const [name, [metadata, says]] of Object.entries(strangers)) {
    const { code, details } = await speak(url, metadata, [encodeMessages([good])]);
    t.equal(code, grpc.status.FAILED_PRECONDITION, name);
    t.match(details, says, name);
  }
  t.strictSame(messages, []);
});
