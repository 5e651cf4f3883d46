import { textOrEmpty } from '../../../base/system/text-or-empty.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import { hasClients, keepClients } from './affinity-sets.ts';
import type { RunNft } from './nft.ts';
import type { Family } from '../endpoint-places.ts';
import { RuleBook, transactions, type Step } from './rule-book.ts';
import { familyKeywords, type RulePart } from './rule-part.ts';

/**
 * The maximum size of a transaction's text for a non-root user. It is far below the roughly 200 KB that such a user's
 * netlink socket accepts, because rules are much larger as netlink messages than as text.
 */
const bytesMaxOfUsers = 24_000;
const bytesMaxOfRoot = 500_000;
/** The size limit is halved, down to about this value, whenever the kernel refuses a transaction as too long. */
const transactionBytesFloor = 3_000;

/** True for the machine's root user. False in a user namespace, even for its root. */
const isMachinesRoot = (): boolean =>
  process.getuid?.() === 0 && /^\s*0\s+0\s+4294967295\s*$/.test(textOrEmpty('/proc/self/uid_map'));

/** A table's initial contents. */
export interface TableFrame {
  /** the table's name without its suffix, which alternates between `-a` and `-b` */
  readonly name: string;
  /** returns the maps and chains, which get no traffic yet */
  readonly base: (table: string) => string[];
  /** returns the chains that attach to netfilter hooks; adding them puts the table into effect */
  readonly hooks: (table: string) => string[];
}

export interface RuleTableOptions {
  readonly family: Family;
  readonly frame: TableFrame;
  readonly run: RunNft;
  readonly log: Log;
}

/**
 * Manages an nftables table, which outlives this process. A new process writes all rules into a second table, and
 * deletes the old table once the new one is in effect, so no connection is affected. The table is replaced in the same
 * way after a failed change.
 */
export class RuleTable {
  readonly #options: RuleTableOptions;
  readonly #ip: string;
  readonly #names: readonly [string, string];
  #book: RuleBook | undefined;
  #bytesMax = isMachinesRoot() ? bytesMaxOfRoot : bytesMaxOfUsers;

  constructor(options: RuleTableOptions) {
    this.#options = options;
    this.#ip = familyKeywords[options.family].ip;
    this.#names = [`${options.frame.name}-a`, `${options.frame.name}-b`];
  }

  /** Applies the changed `RulePart`s. `all` returns every `RulePart`, and is called only to rewrite the table. */
  async apply(
    changed: ReadonlyMap<string, RulePart | undefined>,
    all: () => ReadonlyMap<string, RulePart>,
  ): Promise<void> {
    if (this.#book !== undefined) {
      try {
        await this.#write(this.#book.change(changed));
        return;
      } catch (error) {
        this.#options.log.warn({ error: messageOf(error) }, 'could not update the rules; rewriting all of them');
        this.#book = undefined;
      }
    }
    await this.#rewrite(all());
  }

  async #rewrite(parts: ReadonlyMap<string, RulePart>): Promise<void> {
    const { run, frame } = this.#options;
    const names = this.#names;
    const listed = await run('list tables\n');
    const old = names.filter((name) => listed.includes(`table ${this.#ip} ${name}\n`));
    const of = (name: string): string => `${this.#ip} ${name}`;
    // a failed attempt leaves two tables, and only the one with hooks is in effect
    const keepsFirst =
      old.length === 2 ? (await run(`list table ${of(names[0])}\n`)).includes(' hook ') : old[0] === names[0];
    const table = keepsFirst ? names[1] : names[0];
    for (;;) {
      const book = new RuleBook(of(table));
      try {
        // an interrupted process may have left a table with this name
        await run(`add table ${of(table)}\ndelete table ${of(table)}\nadd table ${of(table)}\n`);
        await this.#write([frame.base(of(table)), ...book.change(parts)]);
        const others = old.filter((name) => name !== table).map(of);
        if (hasClients(parts.values())) {
          for (const other of others) {
            await this.#write(keepClients(await run(`list table ${other}\n`), of(table), parts.values()));
          }
        }
        await run(`${[...frame.hooks(of(table)), ...others.map((other) => `delete table ${other}`)].join('\n')}\n`);
        this.#book = book;
        return;
      } catch (error) {
        if (!/Message too long|No buffer space/.test(messageOf(error)) || this.#bytesMax <= transactionBytesFloor)
          throw error;
        this.#bytesMax /= 2;
      }
    }
  }

  async #write(steps: readonly Step[]): Promise<void> {
    for (const transaction of transactions(steps, this.#bytesMax)) await this.#options.run(transaction);
  }

  /** Removes the rules. */
  async remove(): Promise<void> {
    this.#book = undefined;
    const lines = this.#names.flatMap((name) => [`add table ${this.#ip} ${name}`, `delete table ${this.#ip} ${name}`]);
    await this.#options.run(`${lines.join('\n')}\n`);
  }
}
