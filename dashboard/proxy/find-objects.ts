import { searchRank, type Found } from '../model/search.ts';
import type { Handler } from './exchange.ts';
import type { ClusterRecord } from '../../diagnosis/record/cluster-record.ts';

const foundMax = 40;

/** Searches the names of objects of all kinds. Among equally good matches, unhealthy objects come first. */
export const findObjects =
  (record: ClusterRecord): Handler<'search'> =>
  async (text, { send }) => {
    const words = text.toLowerCase().split(/\s+/).filter(Boolean);
    const ranked: { readonly found: Found; readonly rank: number }[] = [];
    for (const { link, brief, owners, isDeleted } of record.objects.values()) {
      const rank = isDeleted || words.length === 0 ? undefined : searchRank(link, words);
      if (rank === undefined) continue;
      ranked.push({
        found: { link, brief },
        rank: rank + (owners.length > 0 ? 0.3 : 0) - (brief.level === 'bad' ? 0.2 : 0),
      });
    }
    ranked.sort((a, b) => a.rank - b.rank || a.found.link.name.localeCompare(b.found.link.name, 'en'));
    await send(ranked.slice(0, foundMax).map(({ found }) => found));
  };
