import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

// tests that run in the same process may change the working directory
const root = join(fileURLToPath(import.meta.url), '../../..');
export const guide = readFileSync(join(root, 'docs/guides/chaos.md'), 'utf8');

/** The YAML blocks of the guide, by the file name in their first line. */
export const guideFiles: Record<string, string> = Object.fromEntries(
  [...guide.matchAll(/```yaml\n(# (\S+)\n[^]*?)```/g)].map(([, text = '', name = '']) => [name, text]),
);
