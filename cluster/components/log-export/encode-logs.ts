import { decodeShape, type Decoded } from '../../../base/json-shape.ts';
import { version } from '../../../base/version.ts';
import { loadProto } from '../../../wire/proto/load.ts';
import { otlpLogsProto } from '../../../wire/proto/otlp-logs.ts';
import type { Attributes, LogGroup, LogRecord } from './log-record.ts';

export type Encoding = 'protobuf' | 'json';
export const mediaTypes: Readonly<Record<Encoding, string>> = {
  protobuf: 'application/x-protobuf',
  json: 'application/json',
};

/** OTLP's JSON has the count as a string or as a number. */
const answerShape = { partialSuccess: { rejectedLogRecords: true, errorMessage: 'string' } } as const;
type Answer = Decoded<typeof answerShape>;

const proto = loadProto(otlpLogsProto);
const request = proto.codec('opentelemetry.ExportLogsServiceRequest');
const answer = proto.codec<Answer>('opentelemetry.ExportLogsServiceResponse');

/** The severity numbers from https://opentelemetry.io/docs/specs/otel/logs/data-model/#field-severitynumber */
const severities: Readonly<Record<string, number>> = {
  TRACE: 1,
  DEBUG: 5,
  INFO: 9,
  NOTICE: 10,
  WARN: 13,
  ERROR: 17,
  CRITICAL: 18,
  FATAL: 21,
};

const valueOf = (value: string | number | boolean): object => {
  if (typeof value === 'string') return { stringValue: value };
  if (typeof value === 'boolean') return { boolValue: value };
  return Number.isSafeInteger(value) ? { intValue: BigInt(value) } : { doubleValue: value };
};
const keyValues = (attributes: Attributes): object[] =>
  Object.entries(attributes).map(([key, value]) => ({ key, value: valueOf(value) }));

const recordOf = ({ timeNs, severity, text, attributes }: LogRecord, observedTimeUnixNano: bigint): object => ({
  ...(timeNs > 0n && { timeUnixNano: timeNs }),
  observedTimeUnixNano,
  ...(severity !== undefined && { severityText: severity, severityNumber: severities[severity] ?? 0 }),
  body: { stringValue: text },
  attributes: keyValues(attributes),
});

/** Returns the body of a request that exports these logs. */
export function encodeLogs(groups: readonly LogGroup[], encoding: Encoding, nowMs: number): Uint8Array {
  const observedNs = BigInt(Math.floor(nowMs)) * 1_000_000n;
  const resourceLogs = groups.map(({ resource, scope, records }) => ({
    resource: { attributes: keyValues(resource) },
    scopeLogs: [{ scope: { name: scope, version }, logRecords: records.map((each) => recordOf(each, observedNs)) }],
  }));
  if (encoding === 'protobuf') return request.encode({ resourceLogs });
  // OTLP's JSON encodes 64-bit integers as strings
  const text = JSON.stringify({ resourceLogs }, (_, value: unknown) =>
    typeof value === 'bigint' ? String(value) : value,
  );
  return Buffer.from(text);
}

/** Returns how many records the collector rejected, and why. An empty response body means that it rejected none. */
export function rejectedIn(body: Buffer, contentType: string): { readonly records: number; readonly why: string } {
  try {
    const isJson = contentType.startsWith(mediaTypes.json);
    const found = isJson ? decodeShape(JSON.parse(body.toString() || '{}'), answerShape) : answer.decode(body);
    const { rejectedLogRecords = 0, errorMessage = '' } = found.partialSuccess ?? {};
    const isScalar = ['string', 'number', 'bigint'].includes(typeof rejectedLogRecords);
    const records = isScalar ? Number(rejectedLogRecords) : 0;
    return { records: Number.isSafeInteger(records) && records > 0 ? records : 0, why: errorMessage };
  } catch {
    // ignore an unreadable body: the status code says that the records were accepted
    return { records: 0, why: '' };
  }
}
