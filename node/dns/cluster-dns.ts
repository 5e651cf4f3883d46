import { AUTHORITATIVE_ANSWER, decode, encode, RECURSION_AVAILABLE, RECURSION_DESIRED } from 'dns-packet';
import type { Answer, Packet, Question, StringAnswer } from 'dns-packet';
import { systemRandom, type Random } from '../../base/random.ts';
import { failureOf, headerBytes, isEncodable, messageBytesMax, questionEnd } from './dns-message.ts';
import { withShortNames } from './dns-records.ts';
import type { AnswerQuery } from './dns-server.ts';
import { AnswerCache } from './answer-cache.ts';
import { authority, findMachine, findName, targetAddresses, type NameSource } from './cluster-names.ts';

export interface ClusterDnsOptions {
  /** the domain, such as `cluster.local` */
  readonly domain: string;
  readonly source: NameSource;
  /** waits until the cluster's names are loaded; resolves with false after a timeout */
  readonly ready: () => Promise<boolean>;
  /** answers queries for names outside the cluster */
  readonly outside: AnswerQuery;
  /**
   * the addresses at which pods reach this machine's `network.sharedPorts`. Names such as `host.docker.internal`
   * resolve to them. If absent, queries for those names go to `outside`
   */
  readonly machineAddresses?: readonly string[];
  readonly random?: Random;
}

const noSuchName = 3;
const aliasesMax = 8;
const ednsBytes = 1232;
/** No message can hold more records, because each has at least 16 bytes. The server truncates the answer to fit. */
const recordsMax = Math.ceil(messageBytesMax / 16);

/** dns-packet's types lack `ANY`. */
const isAny = ({ type }: Question): boolean => (type as string) === 'ANY';

/** False if the record points to a name that no message can hold, such as an ExternalName with a long label. */
function hasValidTarget(record: Answer): boolean {
  if (record.type === 'SRV') return isEncodable(record.data.target);
  return (record.type !== 'CNAME' && record.type !== 'PTR') || isEncodable(record.data);
}

/** False if decoding has changed the question, as it does for a label that has a dot or is not UTF-8. */
function isDecodedExactly(message: Buffer, question: Question): boolean {
  const encoded = encode({ questions: [question] }).subarray(headerBytes);
  return encoded.equals(message.subarray(headerBytes, questionEnd(message)));
}

interface Response {
  readonly answers?: readonly Answer[];
  readonly additionals?: readonly Answer[];
  readonly code?: number;
}

function response(query: Packet, domain: string, { answers = [], additionals = [], code = 0 }: Response): Buffer {
  const hasEdns = (query.additionals ?? []).some(({ type }) => type === 'OPT');
  const options = {
    udpPayloadSize: ednsBytes,
    extendedRcode: 0,
    ednsVersion: 0,
    flags: 0,
    flag_do: false,
    options: [],
  };
  const message = encode({
    type: 'response',
    id: query.id ?? 0,
    flags: AUTHORITATIVE_ANSWER | RECURSION_AVAILABLE | ((query.flags ?? 0) & RECURSION_DESIRED) | code,
    questions: query.questions ?? [],
    answers: [...answers],
    authorities: answers.length === 0 ? [authority(domain)] : [],
    additionals: [...additionals, ...(hasEdns ? [{ type: 'OPT' as const, name: '.', ...options }] : [])],
  });
  return withShortNames(message);
}

/** Answers queries for Services and pods, and passes all others to `outside`. */
export function clusterDns(options: ClusterDnsOptions): AnswerQuery {
  const { domain, source, ready, outside, machineAddresses, random = systemRandom } = options;
  const cache = new AnswerCache();
  const follow = async (alias: StringAnswer, query: Packet, aliases: number): Promise<Answer[]> => {
    const [question] = query.questions ?? [];
    if (question === undefined || question.type === 'CNAME' || aliases >= aliasesMax) return [alias];
    const next = encode({
      id: query.id,
      flags: query.flags,
      type: 'query',
      questions: [{ ...question, name: alias.data }],
    });
    return [alias, ...(decode(await answer(next, aliases + 1)).answers ?? [])];
  };
  const answer = async (message: Buffer, aliases = 0): Promise<Buffer> => {
    const query = decode(message);
    const [question] = query.questions ?? [];
    if (question === undefined) return failureOf(message);
    const isOurs = `.${question.name}`.toLowerCase().endsWith(`.${domain}`);
    // only queries for the cluster's domain wait until the Services are loaded
    if (isOurs && !(await ready())) return failureOf(message);
    const ofMachine = machineAddresses && !isOurs ? findMachine(question.name, machineAddresses) : undefined;
    const found = ofMachine ?? findName(question.name, domain, source);
    if (found === 'outside') return outside(message);
    if (!isDecodedExactly(message, question)) return failureOf(message);
    const records = found === 'missing' ? [] : found.filter(hasValidTarget);
    const [first] = records;
    if (first?.type === 'CNAME') return response(query, domain, { answers: await follow(first, query, aliases) });
    const asked = records.filter(({ type }) => type === question.type || isAny(question));
    // start at a random address. The cache rotates addresses too, but queries with a DNS cookie never hit the cache
    const start = question.type === 'A' || question.type === 'AAAA' ? random.below(asked.length) : 0;
    const answers = [...asked.slice(start), ...asked.slice(0, start)].slice(0, recordsMax);
    const code = found === 'missing' ? noSuchName : 0;
    const whole = response(query, domain, { answers, additionals: targetAddresses(answers, domain, source), code });
    if (isOurs) cache.keep(message, source.revision, whole);
    return whole;
  };
  // a query that cannot be decoded gets SERVFAIL
  return (message) => cache.find(message, source.revision) ?? answer(message).catch(() => failureOf(message));
}
