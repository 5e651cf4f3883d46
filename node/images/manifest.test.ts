import t from 'tap';
import { choosePlatform } from './manifest.ts';

function chosen(architecture: string, ...variants: string[]): string | undefined {
  const index = variants.map((variant) => ({
    digest: variant,
    size: 1,
    platform: { os: 'linux', architecture, variant },
  }));
  return choosePlatform(index, { os: 'linux', architecture }, 'app')[0]?.digest;
}

void t.test('choosePlatform prefers the variant that runs on the most CPUs of the architecture', (t) => {
  t.equal(chosen('amd64', 'v4', 'v1', 'v2'), 'v1');
  t.equal(chosen('amd64', 'v3', ''), '');
  t.equal(chosen('amd64', 'v3', 'v2'), 'v2');
  t.equal(chosen('arm64', 'v9', 'v8'), 'v8');
  t.end();
});
