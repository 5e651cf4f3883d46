import { errorCode, StreamError } from '../../wire/http2/frame.ts';
import type { HeaderFields } from '../../wire/http2/hpack.ts';

export interface AnswerHead {
  readonly statusCode: number;
  /** by name in lower case; several values are joined by commas */
  readonly headers: Readonly<Record<string, string>>;
}

/** Reads the first header block of an answer. Throws StreamError if it has no status. */
export function answerHead(streamId: number, fields: HeaderFields): AnswerHead {
  const headers: Record<string, string> = Object.create(null) as Record<string, string>;
  for (let i = 0; i < fields.length; i += 2) {
    const [name = '', value = ''] = [fields[i], fields[i + 1]];
    headers[name] = name in headers ? `${headers[name]}, ${value}` : value;
  }
  const statusCode = Number(headers[':status']);
  if (!Number.isInteger(statusCode)) throw new StreamError(streamId, errorCode.protocolError, 'an answer has a status');
  return { statusCode, headers };
}
