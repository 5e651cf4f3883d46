import type { HttpAnswer } from '../../../wire/grpc/server.ts';

export const plain = (status: number, body: string, more: Readonly<Record<string, string>> = {}): HttpAnswer => ({
  status,
  headers: { 'content-type': 'text/plain; charset=utf-8', ...more },
  body: Buffer.from(body),
});

export const nosniff = { 'x-content-type-options': 'nosniff' };
export const notFound = (): HttpAnswer => plain(404, '404 page not found\n', nosniff);
