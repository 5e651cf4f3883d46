/** Makes invalid WebSocket and SPDY frames. It mixes in valid ones, so that connections get past the first checks. */
import { deflateSync } from 'node:zlib';
import type { Random } from '../../base/random.ts';

const sizes = [0, 1, 2, 125, 126, 127, 4_096, 65_535, 65_536, 300_000];
const bytesOf = (random: Random, length: number): Buffer => {
  const bytes = Buffer.alloc(length, random.below(256));
  for (let i = 0; i < Math.min(length, 32); i++) bytes[i] = random.below(256);
  return bytes;
};
const pick = <T>(random: Random, from: readonly T[]): T => from[random.below(from.length)] as T;
const sizeOf = (random: Random): number => (random.below(8) === 0 ? pick(random, sizes) : random.below(64));

/** Returns a client's frame. `first` is its first byte (flags and opcode), and `claimed` the length in its header. */
export function webSocketFrame(first: number, payload: Buffer, claimed = payload.length, masked = true): Buffer {
  const mask = masked ? 0x80 : 0;
  const short = claimed < 126 ? claimed : claimed < 65_536 ? 126 : 127;
  const length = Buffer.alloc(short === 126 ? 2 : short === 127 ? 8 : 0);
  if (short === 126) length.writeUInt16BE(claimed);
  if (short === 127) length.writeBigUInt64BE(BigInt(claimed));
  // a mask of zeros does not change the payload
  return Buffer.concat([Buffer.from([first, mask | short]), length, Buffer.alloc(masked ? 4 : 0), payload]);
}

/** Returns a message for exec: input, a terminal's size, a close signal, or data for an invalid channel. */
function channelMessage(random: Random): Buffer {
  const channel = pick(random, [0, 0, 0, 1, 3, 4, 255, 255, random.below(256)]);
  return Buffer.concat([Buffer.from([channel]), bytesOf(random, sizeOf(random))]);
}

export function hostileWebSocket(random: Random, message: () => Buffer = () => channelMessage(random)): Buffer {
  switch (random.below(14)) {
    case 0: // any opcode, reserved bits, half a message
      return webSocketFrame(random.below(256), message());
    case 1:
      return webSocketFrame(0x82, bytesOf(random, 10), pick(random, [11, 70_000, 2 ** 32, Number.MAX_SAFE_INTEGER]));
    case 2:
      return webSocketFrame(0x82, message(), undefined, false);
    case 3: // a continuation frame without a first frame
      return webSocketFrame(pick(random, [0x00, 0x80]), message());
    case 4:
      return Buffer.concat(Array.from({ length: 200 }, () => webSocketFrame(0x89, bytesOf(random, 125))));
    case 5:
      return webSocketFrame(0x88, bytesOf(random, random.below(4)));
    case 6:
      return bytesOf(random, sizeOf(random));
    case 7: // a message in many pieces
      return Buffer.concat([
        webSocketFrame(0x02, message()),
        ...Array.from({ length: 300 }, () => webSocketFrame(0x00, Buffer.from('x'))),
        webSocketFrame(0x80, Buffer.alloc(0)),
      ]);
    default:
      return webSocketFrame(0x82, message());
  }
}

export function spdyControl(type: number, flags: number, payload: Buffer, claimed = payload.length): Buffer {
  const head = Buffer.alloc(8);
  head.writeUInt32BE((0x8003_0000 | type) >>> 0);
  head.writeUInt32BE(((flags << 24) | (claimed & 0xff_ffff)) >>> 0, 4);
  return Buffer.concat([head, payload]);
}

export function spdyData(id: number, flags: number, data: Buffer, claimed = data.length): Buffer {
  const head = Buffer.alloc(8);
  head.writeUInt32BE(id);
  head.writeUInt32BE(((flags << 24) | (claimed & 0xff_ffff)) >>> 0, 4);
  return Buffer.concat([head, data]);
}

const id4 = (id: number): Buffer => {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(id);
  return bytes;
};
/** 64 MiB of zeros, compressed. */
const bomb = deflateSync(Buffer.alloc(64 * 1024 * 1024));

/** Returns random SPDY frames, for a client or a server. The first streams of an exec have the ids 1, 3, 5 and 7. */
export function hostileSpdy(random: Random): Buffer {
  const id = random.below(4) === 0 ? random.below(2 ** 31) : pick(random, [1, 3, 5, 7, 2, 0]);
  const flags = pick(random, [0, 0, 0, 1, random.below(256)]);
  switch (random.below(16)) {
    case 0: // a decompression bomb as the header block
      return spdyControl(pick(random, [1, 2, 8]), flags, Buffer.concat([id4(id), Buffer.alloc(6), bomb]));
    case 1:
      return spdyControl(random.below(12), flags, bytesOf(random, sizeOf(random)));
    case 2:
      return spdyControl(pick(random, [1, 2, 4, 8]), flags, Buffer.concat([id4(id), bytesOf(random, 100)]), 0xff_ffff);
    case 3:
      return Buffer.concat(Array.from({ length: 500 }, () => spdyControl(6, 0, id4(id))));
    case 4:
      return spdyControl(3, 0, Buffer.concat([id4(id), id4(random.below(20))]));
    case 5:
      return spdyControl(7, 0, Buffer.concat([id4(id), id4(0)]));
    case 6: // many streams at once
      return Buffer.concat(
        Array.from({ length: 500 }, (_, i) => spdyControl(1, 0, Buffer.concat([id4(2 * i + 1), bytesOf(random, 40)]))),
      );
    case 7:
      return bytesOf(random, sizeOf(random));
    case 8:
      return spdyData(id, 0, bytesOf(random, 10), pick(random, [11, 70_000, 0xff_ffff]));
    default:
      return spdyData(id, flags, bytesOf(random, sizeOf(random)));
  }
}
