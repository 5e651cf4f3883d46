export interface Resolver {
  servers: string[];
  searches: string[];
  options: string[];
}

/** Returns the options without duplicates. The last one wins: `ndots:5` and `ndots:2` become `ndots:2`. */
export const mergedOptions = (options: readonly string[]): string[] => [
  ...new Map(options.map((option) => [option.split(':')[0], option])).values(),
];

/** Parses a resolv.conf. As in the C library, the last `search` line wins. */
export function parseResolvConf(text: string): Resolver {
  const resolver: Resolver = { servers: [], searches: [], options: [] };
  for (const line of text.split('\n')) {
    const [keyword, ...values] = line.trim().split(/\s+/);
    if (keyword === 'nameserver' && values[0] !== undefined) resolver.servers.push(values[0]);
    else if (keyword === 'search') {
      resolver.searches = values.filter((domain) => domain !== '.').map((domain) => domain.replace(/\.$/, ''));
    } else if (keyword === 'options') resolver.options = mergedOptions([...resolver.options, ...values]);
  }
  return resolver;
}
