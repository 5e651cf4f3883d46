/** Encodes a string as a header value, with one character for each UTF-8 byte. */
export const headerBytes = (text: string): string => Buffer.from(text, 'utf8').toString('latin1');
