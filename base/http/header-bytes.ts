/** Returns text for a header, which takes one character for each byte of its UTF-8. */
export const headerBytes = (text: string): string => Buffer.from(text, 'utf8').toString('latin1');
