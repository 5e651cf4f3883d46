import { execFile, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import t from 'tap';
import { skipUnlessInstalled } from '../../testing/peers.ts';

const here = (name: string): string => fileURLToPath(new URL(`testing/${name}`, import.meta.url));

const isRoot = process.getuid?.() === 0;
const namespaces = ['--net', '--mount', '--pid', '--fork', '--mount-proc', '--kill-child'];
if (!isRoot) namespaces.push('--user', '--map-root-user');
const skip =
  skipUnlessInstalled('unshare', 'ip', 'nft') ||
  (!existsSync('/proc/sys/net/ipv6') && 'the kernel has no IPv6') ||
  (spawnSync('unshare', [...namespaces, 'true']).status !== 0 && 'this user may not create namespaces here');

void t.test('a pod reaches external addresses, and an API server reaches the pod', { skip }, async (t) => {
  const run = mkdtempSync(join(tmpdir(), 'kuorum-router-'));
  t.teardown(() => rmSync(run, { recursive: true, force: true }));
  const PLACES = [process.execPath, here('places.ts')].join(' ');
  const { stdout, stderr } = await promisify(execFile)('unshare', [...namespaces, 'sh', here('networks.sh')], {
    env: { ...process.env, RUN: run, PLACES },
  });
  t.equal(stderr, '');
  t.match(JSON.parse(stdout), {
    outside: ['203.0.113.7:80', '203.0.113.7:443', '203.0.113.7:61441', '203.0.113.7:65535', 'ECONNRESET'],
    outsideV6: ['fd77::7:80', 'fd77::7:443', 'fd77::7:61441', 'fd77::7:65535', 'ECONNRESET'],
    refused: [/UNREACH/, /UNREACH/, /UNREACH/, /UNREACH/, /UNREACH/],
    listener: 'ECONNRESET',
    name: ['203.0.113.7'],
    longTexts: 40,
  });
  t.equal(readFileSync(join(run, 'webhook-answered'), 'utf8'), '10.244.1.5:8443');
});
