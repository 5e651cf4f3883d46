import type { WebSocket } from 'ws';

/** The first byte of each message is its channel. Since protocol v5, the message `[255, n]` closes channel n. */
export const channel = { stdin: 0, stdout: 1, stderr: 2, error: 3, resize: 4, close: 255 } as const;

const digitZero = 48;
/** Kubernetes copies streams through buffers of this size, and some clients refuse messages above 64 KiB. */
const dataBytesMax = 32 * 1024;

/**
 * The channels of `channel.k8s.io` on a WebSocket. In `base64.channel.k8s.io` messages are text: a digit, then base64.
 */
export class ChannelSocket {
  readonly #socket: WebSocket;
  readonly #isText: boolean;

  constructor(socket: WebSocket, received: (channel: number, data: Buffer) => void, isText = false) {
    this.#socket = socket;
    this.#isText = isText;
    socket.on('message', (message: Buffer) => {
      const number = message[0];
      if (number === undefined) return;
      const data = message.subarray(1);
      if (this.#isText) received(number - digitZero, Buffer.from(data.toString('latin1'), 'base64'));
      else received(number, data);
    });
  }

  get waitingBytes(): number {
    return this.#socket.readyState === this.#socket.OPEN ? this.#socket.bufferedAmount : 0;
  }

  /** `sent` is called once the data is written */
  send(number: number, data: Uint8Array, sent: () => void = () => {}): void {
    if (this.#socket.readyState !== this.#socket.OPEN) {
      sent();
      return;
    }
    let at = 0;
    for (; at + dataBytesMax < data.length; at += dataBytesMax)
      this.#socket.send(this.#messageOf(number, data.subarray(at, at + dataBytesMax)));
    this.#socket.send(this.#messageOf(number, data.subarray(at)), () => sent());
  }

  #messageOf(number: number, data: Uint8Array): string | Buffer {
    return this.#isText
      ? `${String.fromCharCode(digitZero + number)}${Buffer.from(data).toString('base64')}`
      : Buffer.concat([Buffer.from([number]), data]);
  }

  close(): void {
    this.#socket.close(1000);
  }
}
