import { readFileSync } from 'node:fs';

export const guide = readFileSync(new URL('../../docs/guides/chaos.md', import.meta.url), 'utf8');

/** The YAML blocks of the guide, by the file name in their first line. */
export const guideFiles: Record<string, string> = Object.fromEntries(
  [...guide.matchAll(/```yaml\n(# (\S+)\n[^]*?)```/g)].map(([, text = '', name = '']) => [name, text]),
);
