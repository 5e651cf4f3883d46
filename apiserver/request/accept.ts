import { memoized } from '../../base/memoized.ts';

/** One media range of an Accept header: `application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList`. */
export interface MediaRange {
  readonly type: string;
  readonly parameters: Readonly<Record<string, string>>;
}

const rangesMax = 32;
const anything: readonly MediaRange[] = [{ type: '*/*', parameters: {} }];
const knownMax = 256;
const knownLengthMax = 1024;
/** A cached `readRanges`, because clients send the same few Accept headers over and over. */
const knownRanges = memoized(knownMax, readRanges);

/** Returns the media ranges of an Accept header, highest `q` first. A missing header accepts everything. */
export const parseAccept = (header = ''): readonly MediaRange[] =>
  header.length <= knownLengthMax ? knownRanges(header) : readRanges(header);

function readRanges(header: string): readonly MediaRange[] {
  if (header.trim() === '') return anything;
  const ranges = header
    .split(',')
    .slice(0, rangesMax)
    .map((text) => {
      const [type = '', ...rest] = text.split(';').map((part) => part.trim());
      const parameters = Object.fromEntries(
        rest.map((part) => {
          const [key = '', value = ''] = part.split(/=(.*)/s);
          return [key.trim(), value.trim().replace(/^"(.*)"$/, '$1')];
        }),
      );
      const quality = Number.parseFloat(parameters['q'] ?? '1');
      return { type: type.toLowerCase(), parameters, quality: Number.isNaN(quality) ? 1 : quality };
    });
  return ranges.filter((range) => range.type !== '' && range.quality > 0).sort((a, b) => b.quality - a.quality);
}

/** True if the range accepts the media type. */
export const acceptsType = (range: MediaRange, type: string): boolean =>
  range.type === '*/*' || range.type === type || range.type === `${type.split('/')[0]}/*`;
