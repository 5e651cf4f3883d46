import type { Log } from '../../../base/log.ts';
import type { AuthOptions } from '../options/auth-options.ts';
import type { EtcdMemberOptions } from '../options/member-options.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Random } from '../../../base/random.ts';
import type { StoreStateMachine } from '../state-machine/store-state-machine.ts';
import type { StoreState } from '../state-machine/store-state.ts';
import { Authorizer } from './authorizer.ts';
import { openTokens, unknownTokenOptions } from './open-tokens.ts';
import { Passwords, type PasswordHasher, bcryptCost } from './passwords.ts';

const authDefaults = { token: 'simple', tokenTtlMs: 300_000, bcryptCost: bcryptCost.default } as const;

/** Like etcd, logs an out-of-range bcrypt cost and uses the default instead. */
function costOf({ bcryptCost: wanted = bcryptCost.default }: AuthOptions, log: Log): number {
  if (wanted >= bcryptCost.min && wanted <= bcryptCost.max) return wanted;
  log.warn({ given: wanted, ...bcryptCost }, 'the bcrypt cost is out of range; using the default');
  return bcryptCost.default;
}

interface AuthPlatform {
  readonly clock: Clock;
  readonly random: Random;
  /** default: bcrypt */
  readonly passwords?: PasswordHasher;
}

/** Rejects with the reason if --auth-token is invalid or its keys are unreadable. */
export async function openAuthorizer(
  { auth = {}, log }: EtcdMemberOptions,
  { clock, random, passwords }: AuthPlatform,
  stateMachine: StoreStateMachine,
  catchUp: () => Promise<void>,
): Promise<Authorizer> {
  const state = (): StoreState => stateMachine.state;
  const token = auth.token ?? authDefaults.token;
  const unknown = unknownTokenOptions(token);
  if (unknown.length > 0)
    log.warn({ options: unknown }, 'these options of --auth-token are unknown, and have no effect');
  const tokens = await openTokens(token, {
    clock,
    random,
    ttlMs: auth.tokenTtlMs || authDefaults.tokenTtlMs,
    appliedIndex: () => state().appliedIndex,
    catchUp,
  });
  return new Authorizer({
    state,
    tokens,
    passwords: new Passwords(costOf(auth, log), passwords),
    trustCommonName: auth.trustCommonName === true,
  });
}
