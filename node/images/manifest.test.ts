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

void t.test("choosePlatform accepts the kernel's name of an architecture", async (t) => {
  const index = ['aarch64', 'x86_64'].map((architecture) => ({
    mediaType: '',
    size: 0,
    digest: architecture,
    platform: { os: 'linux', architecture },
  }));
  t.equal(choosePlatform(index, { os: 'linux', architecture: 'amd64' }, 'app')[0]?.digest, 'x86_64');
});
