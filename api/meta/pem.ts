/** Parses PEM. Parsing must take linear time, because the input comes from untrusted clients. */
export interface PemBlock {
  /** such as `CERTIFICATE` */
  readonly type: string;
  /** the text between the BEGIN and END lines */
  readonly body: string;
}

const dashes = '-----';
const begin = `${dashes}BEGIN `;

/** Yields each block whose BEGIN line is followed by a matching END line, with no other `-----` between them. */
export function* pemBlocks(text: string): Generator<PemBlock> {
  let start = text.indexOf(begin);
  while (start >= 0) {
    const typeEnd = text.indexOf(dashes, start + begin.length);
    const bodyEnd = typeEnd < 0 ? -1 : text.indexOf(dashes, typeEnd + dashes.length);
    if (bodyEnd < 0) return;
    const type = text.slice(start + begin.length, typeEnd);
    if (text.startsWith(`${dashes}END ${type}${dashes}`, bodyEnd)) {
      yield { type, body: text.slice(typeEnd + dashes.length, bodyEnd) };
    }
    start = text.indexOf(begin, typeEnd);
  }
}

/**
 * Returns the base64 of the first block; undefined if the block is not a certificate request or has PEM headers. All
 * our code that reads certificate requests uses this function, and third-party signers also take the first block. So
 * the request that is signed is always the one that was validated.
 */
export function certificateRequestIn(pem: string): string | undefined {
  const [first] = pemBlocks(pem);
  if (first?.type !== 'CERTIFICATE REQUEST' || !/^[A-Za-z0-9+/= \t\r\n]*$/.test(first.body)) return undefined;
  return first.body.replaceAll(/[ \t\r\n]/g, '');
}

/** The base64 of a block, without line breaks. */
export const base64In = ({ body }: PemBlock): string => body.replaceAll(/\s/g, '');

/** Formats base64 as a PEM block, with the usual 64 characters per line. */
export const pemText = (type: string, base64: string): string =>
  `${dashes}BEGIN ${type}${dashes}\n${base64.replaceAll(/.{64}(?=.)/g, '$&\n')}\n${dashes}END ${type}${dashes}\n`;
