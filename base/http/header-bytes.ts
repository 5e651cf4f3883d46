/** Encodes a string as a header value, with one character for each UTF-8 byte. */
export const headerBytes = (text: string): string => Buffer.from(text, 'utf8').toString('latin1');

/** Percent-encodes `%` and all characters that a header name must not contain, like client-go. */
export const escapedHeaderName = (key: string): string =>
  key.replaceAll(/[^!#$&'*+.^_`|~0-9A-Za-z-]/gu, (character) =>
    [...Buffer.from(character)].map((byte) => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`).join(''),
  );
