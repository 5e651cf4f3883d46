import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import { runRulesProgram } from '../../../base/system/run-rules-program.ts';
import type { Family } from '../endpoint-places.ts';
import { hasIptables } from '../nftables/nft.ts';
import { hookLines, noRules, readSaved, restoreScript } from './iptables-script.ts';
import type { IptablesFrame, IptablesRules } from './iptables-script.ts';

/** The maximum size of one iptables-restore transaction as text. Its encoded form for the kernel is larger. */
const bytesMax = 24_000;
const programs: Readonly<Record<Family, string>> = { IPv4: 'iptables', IPv6: 'ip6tables' };

async function restore(family: Family, script: string): Promise<void> {
  if (script !== '') await runRulesProgram(`${programs[family]}-restore`, ['-w', '--noflush'], script);
}

/** Manages one group of iptables rules, such as those for Services. The rules outlive this process. */
export class IptablesTables {
  readonly #frame: IptablesFrame;
  readonly #family: Family;
  readonly #log: Log;
  #written: IptablesRules | undefined;

  constructor(frame: IptablesFrame, family: Family, log: Log) {
    this.#frame = frame;
    this.#family = family;
    this.#log = log;
  }

  async apply(rules: IptablesRules): Promise<void> {
    if (this.#written !== undefined) {
      try {
        await restore(this.#family, restoreScript(this.#written, rules, {}, bytesMax));
        this.#written = rules;
        return;
      } catch (error) {
        this.#log.warn({ error: messageOf(error) }, 'could not update the rules; rewriting all of them');
        this.#written = undefined;
      }
    }
    const saved = readSaved(await runRulesProgram(`${programs[this.#family]}-save`, []), this.#frame);
    const hooks = hookLines('-I', this.#frame, saved.hooked);
    await restore(this.#family, restoreScript(saved.rules, rules, hooks, bytesMax));
    this.#written = rules;
  }
}

/** These errors mean that iptables is missing or that the kernel refuses it, so there are no rules to remove. */
const unusable = /ENOENT|not supported|does not exist|insmod|invalid argument|permission denied|not permitted/i;

/** Removes the chains and hooks that `frames` name from this network namespace, whichever process wrote them. */
export async function removeIptablesRules(...frames: readonly IptablesFrame[]): Promise<void> {
  for (const family of ['IPv4', 'IPv6'] as const) {
    const text = await runRulesProgram(`${programs[family]}-save`, []).catch((error: unknown) => {
      if (hasIptables() && !unusable.test(messageOf(error))) throw error;
      return '';
    });
    for (const frame of frames) {
      const saved = readSaved(text, frame);
      await restore(family, restoreScript(saved.rules, noRules, hookLines('-D', frame, saved.hooked), bytesMax));
    }
  }
}
