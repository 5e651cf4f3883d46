import { masked, parseCidr, type IpAddress } from '../../api/meta/ip.ts';

/** Maps CIDR blocks to their owners, such as node names. A lookup takes one step for each distinct prefix length. */
export class AddressRanges {
  /** the owners of each block, by prefix length and block */
  readonly #byLength = new Map<number, Map<string, Set<string>>>();

  add(cidr: string, owner: string): void {
    const parsed = parseCidr(cidr);
    if (parsed === undefined) return;
    const blocks = this.#byLength.get(parsed.bits) ?? new Map<string, Set<string>>();
    const block = masked(parsed.ip, parsed.bits).join('.');
    this.#byLength.set(parsed.bits, blocks.set(block, (blocks.get(block) ?? new Set()).add(owner)));
  }

  remove(cidr: string, owner: string): void {
    const parsed = parseCidr(cidr);
    const blocks = parsed && this.#byLength.get(parsed.bits);
    if (parsed === undefined || blocks === undefined) return;
    const block = masked(parsed.ip, parsed.bits).join('.');
    const owners = blocks.get(block);
    owners?.delete(owner);
    if (owners?.size === 0) blocks.delete(block);
    if (blocks.size === 0) this.#byLength.delete(parsed.bits);
  }

  clear(): void {
    this.#byLength.clear();
  }

  /** Returns the owners of all blocks that contain the address. */
  ownersOf(ip: IpAddress): string[] {
    return [...this.#byLength].flatMap(([bits, blocks]) =>
      bits > ip.length * 8 ? [] : [...(blocks.get(masked(ip, bits).join('.')) ?? [])],
    );
  }
}
