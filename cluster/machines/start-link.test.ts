import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { nextTurn } from '../../base/time/slices.ts';
import { eventually } from '../../testing/eventually.ts';
import { writeAddressFile } from '../link/addresses.ts';
import { newSecret } from '../link/identity.ts';
import { Link, addressFileOf } from '../link/link.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { startLink } from './start-link.ts';

const skip = process.platform !== 'linux' && 'needs Linux';

// The real method would listen on all of this machine's addresses.
const links: Link[] = [];
const start = Object.getOwnPropertyDescriptor(Link.prototype, 'start')!;
Link.prototype.start = async function (this: Link) {
  links.push(this);
};
t.teardown(() => void Object.defineProperty(Link.prototype, 'start', start));

void t.test('the link retries a failed write of the reachable machines', { skip }, async (t) => {
  const dataDir = t.testdir();
  const own = { name: 'w', key: newSecret(), replicas: [], nodes: [], isLearner: false, isFirst: false };
  const machines = { id: newSecret(), version: 1, machines: [own], removed: [], own: own.key };
  const layout = layoutOf({ ...parseClusterConfig('', dataDir), dataDir, machines });
  mkdirSync(layout.runDir, { recursive: true });
  writeAddressFile(addressFileOf(dataDir), { port: 6445, named: [], addresses: [] });
  const parts = await startLink(layout, silentLog);
  t.teardown(() => Promise.all(parts.map((part) => part.stop())));
  const file = join(layout.runDir, 'link.answering');
  rmSync(file);
  mkdirSync(file); // makes the write fail
  links[0]?.adopt({ ...machines, version: 2 });
  await nextTurn();
  rmSync(file, { recursive: true });
  await t.resolves(eventually('the file is written', () => existsSync(file)));
});
