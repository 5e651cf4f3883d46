import type { Random } from '../../base/random.ts';
import type { LeaseName } from '../../check/history.ts';
import type { Place, SimClient } from '../simulator/types.ts';
import { bytesOf, textOf } from '../../check/wire.ts';
import type { WorkloadParts } from './workload-parts.ts';

const heldMsMax = 3000;
const answerTimeoutMs = 8000;

interface Header {
  readonly header?: { readonly revision: number };
}
type LockAnswer = Header & { readonly key: Uint8Array };
type CampaignAnswer = Header & { readonly leader: { readonly key: Uint8Array; readonly rev: number } };
type LeaderAnswer = Header & { readonly kv: { readonly key: Uint8Array } };

/** A client, and the member to which it sends its request. */
interface Asking {
  readonly parts: WorkloadParts;
  readonly client: SimClient;
  readonly place: Place;
  readonly member: string;
  readonly lease: LeaseName;
}
type Release = () => Promise<unknown>;

const revisionOf = ({ header }: Header): number => header?.revision ?? 0;

async function lock({ parts, client, place, member, lease }: Asking, name: string): Promise<Release> {
  const asked = { name: bytesOf(name), lease: BigInt(lease) };
  const answer = await client.call<LockAnswer>(place, '/v3lockpb.Lock/Lock', asked, { timeoutMs: answerTimeoutMs });
  const { key } = answer;
  parts.recorder.locks.push({ name, key: textOf(key), revision: revisionOf(answer), member });
  return () => client.call(place, '/v3lockpb.Lock/Unlock', { key });
}

/**
 * Campaigns until it wins an election, and then calls Leader to get a revision at which it leads. The Campaign response
 * has only the revision at which the candidate joined the queue.
 */
async function election({ parts, client, place, member, lease }: Asking, name: string): Promise<Release> {
  const call = <Answer>(method: string, body: object): Promise<Answer> =>
    client.call<Answer>(place, `/v3electionpb.Election/${method}`, body, { timeoutMs: answerTimeoutMs });
  const { leader } = await call<CampaignAnswer>('Campaign', { name: bytesOf(name), lease: BigInt(lease) });
  const answer = await call<LeaderAnswer>('Leader', { name: bytesOf(name) });
  const revision = revisionOf(answer);
  parts.recorder.locks.push(
    { name, key: textOf(leader.key), created: leader.rev, revision, member },
    { name, key: textOf(answer.kv.key), revision, member },
  );
  return () => call('Resign', { leader });
}

const services = { lock, election } as const;

/**
 * Takes a lock or wins an election through etcd's Lock or Election API, holds it for a moment, and releases it. The
 * server itself creates and deletes the lock's key, so the history records both writes with an unknown outcome.
 */
export async function takeLock(
  parts: WorkloadParts,
  { client, index, place }: { client: SimClient; index: number; place: Place },
  lease: LeaseName,
  random: Random,
): Promise<void> {
  const { sim, recorder, stats } = parts;
  const name = random.next() < 0.5 ? 'lock' : 'election';
  const key = `${name}/${BigInt(lease).toString(16)}`;
  const { name: member, starts } = sim.cluster.members[place]!;
  recorder.begin(index, member, starts, {
    kind: 'txn',
    compare: [{ key, target: 'create', result: '=', operand: 0 }],
    success: [{ kind: 'put', key, value: '', lease }],
    failure: [{ kind: 'range', key }],
  });
  recorder.begin(index, member, starts, { kind: 'delete', key });
  try {
    const release = await services[name]({ parts, client, place, member, lease }, name);
    stats.add(`${name}s won`);
    await sim.sleep(random.below(heldMsMax));
    await release();
  } catch {
    stats.add(`${name}s not won, or lost`);
  }
}
