import { IpBlock } from '../../../base/net/ip-block.ts';

/** A rule is written in one transaction, which must be small for a non-root user. */
export const rangesPerRuleMax = 100;

/**
 * Returns anonymous sets that together hold the addresses of `cidr` outside the blocks and addresses of `except`.
 * Each set fits into one rule. A negated list cannot be split in that way.
 */
export function addressesExcept(cidr: string, except: readonly string[]): string[] {
  const block = IpBlock.parse(cidr)!;
  const holes = except
    .flatMap((text) => IpBlock.parse(text.includes('/') ? text : `${text}/${block.addressBits}`) ?? [])
    .filter((hole) => hole.overlaps(block))
    .map((hole) => ({ start: block.offsetOf(hole.at(0)) ?? 0n, size: hole.size }))
    .sort((a, b) => Number(a.start - b.start));
  const ranges: string[] = [];
  let next = 0n;
  for (const { start, size } of [...holes, { start: block.size, size: 0n }]) {
    if (start === next + 1n) ranges.push(block.at(next));
    else if (start > next) ranges.push(`${block.at(next)}-${block.at(start - 1n)}`);
    if (start + size > next) next = start + size;
  }
  const sets: string[] = [];
  for (let i = 0; i < ranges.length; i += rangesPerRuleMax)
    sets.push(`{ ${ranges.slice(i, i + rangesPerRuleMax).join(', ')} }`);
  return sets;
}
