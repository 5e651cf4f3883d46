import { ConnectionError, defaultFrameBytes, errorCode, frameFlag, protocolError, setting } from './frame.ts';

export const connectionWindow = 16 * 1024 * 1024;

/** The settings that a client or server announces at the start of a connection. */
export interface Announced {
  readonly concurrentStreamsMax: number;
  /** the initial window of a stream */
  readonly streamWindow: number;
  readonly headerListBytesMax: number;
}

export const announced = (server: Announced): readonly (readonly [id: number, value: number])[] => [
  [setting.maxConcurrentStreams, server.concurrentStreamsMax],
  [setting.initialWindowSize, server.streamWindow],
  [setting.maxFrameSize, defaultFrameBytes],
  [setting.maxHeaderListSize, server.headerListBytesMax],
];

/**
 * Returns the values in a SETTINGS frame that affect our sending; undefined for an ACK. Throws on an invalid frame,
 * but leaves the range of the initial window to send-windows.ts.
 */
export function checkedSettings(streamId: number, flags: number, payload: Buffer) {
  if (streamId !== 0) throw protocolError('SETTINGS must use stream 0');
  const isAck = (flags & frameFlag.ack) !== 0;
  if (payload.length % 6 !== 0 || (isAck && payload.length > 0)) {
    throw new ConnectionError(errorCode.frameSizeError, 'SETTINGS has a wrong length');
  }
  if (isAck) return undefined;
  const found: { initialWindowSize?: number; headerTableSize?: number; concurrentStreamsMax?: number } = {};
  for (let at = 0; at < payload.length; at += 6) {
    const id = payload.readUInt16BE(at);
    const value = payload.readUInt32BE(at + 2);
    if (id === setting.enablePush && value > 1) throw protocolError('SETTINGS_ENABLE_PUSH must be 0 or 1');
    if (id === setting.maxFrameSize && (value < defaultFrameBytes || value > 0xffffff)) {
      throw protocolError('SETTINGS_MAX_FRAME_SIZE is out of range');
    }
    if (id === setting.initialWindowSize) found.initialWindowSize = value;
    if (id === setting.headerTableSize) found.headerTableSize = value;
    if (id === setting.maxConcurrentStreams) found.concurrentStreamsMax = value;
  }
  return found;
}
