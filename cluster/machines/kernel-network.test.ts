import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { KernelNetwork } from './kernel-network.ts';

const skip = process.platform !== 'linux' && 'needs Linux';

void t.test(
  'a tunnel that fails does not block the others, and missing ones are created again',
  { skip },
  async (t) => {
    const folder = t.testdir();
    const commands = join(folder, 'commands');
    const nsenter = `#!/bin/sh\n! tee -a '${commands}' | grep 'link add kuorum-vx2' >&2\n`;
    writeFileSync(join(folder, 'nsenter'), nsenter, { mode: 0o755 });
    const path = process.env['PATH'];
    process.env['PATH'] = `${folder}:${path}`;
    t.teardown(() => void (process.env['PATH'] = path));
    const endOf = (node: number) => ({ node, address: `127.0.0.${node}` });
    const tunnels = [2, 3].map((node) => ({ own: endOf(1), other: endOf(node), ranges: [] }));
    const network = new KernelNetwork();
    for (let round = 0; round < 2; round++) await t.rejects(network.follow(process.pid, 6445, tunnels), /kuorum-vx2/);
    // the fake `nsenter` creates no device, so vx3 is missing too
    t.strictSame(readFileSync(commands, 'utf8').match(/(?<=link add kuorum-)vx\d/g), ['vx2', 'vx3', 'vx2', 'vx3']);
  },
);
