import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { noteOldSettings, noteStart } from '../processes/processes.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { valuesOf } from '../state/config/config-values.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { adoptKeys, checkKeysOfRunning } from './check-keys.ts';

const providerOf = (name: string): object =>
  name === 'identity' ? { identity: {} } : { aesgcm: { keys: [{ name, secret: btoa(name.repeat(32)) }] } };

void t.test('a replica may start beside a running one exactly if each can read what the other writes', async (t) => {
  const random = seededRandom(1);
  const top = t.testdir();
  const verdicts = new Set<boolean>();
  for (let round = 0; round < 150; round++) {
    const dataDir = join(top, String(round));
    /** Writes a random list of providers. An empty list stands for a cluster without the flag. */
    const configure = () => {
      const names = [
        ...new Set(Array.from({ length: random.below(5) }, () => ['identity', 'a', 'b'][random.below(3)]!)),
      ];
      const file = join(dataDir, 'keys.json');
      const flags = names.length > 0 ? { 'kube-apiserver': { 'encryption-provider-config': file } } : {};
      const layout = layoutOf({ ...parseClusterConfig(JSON.stringify({ flags }), 'c'), dataDir });
      mkdirSync(layout.runDir, { recursive: true });
      writeFileSync(
        file,
        JSON.stringify({ resources: [{ resources: ['secrets'], providers: names.map(providerOf) }] }),
      );
      return { layout, keys: names.length > 0 ? names : ['identity'] };
    };
    await adoptKeys(configure().layout, 'replica-1'); // an earlier run leaves its note behind
    const running = configure();
    if (running.layout.config.flags['kube-apiserver']['encryption-provider-config'])
      await adoptKeys(running.layout, 'replica-1');
    await adoptKeys(configure().layout, 'replica-2'); // a later start does not change the keys of replica-1
    const wanted = configure();
    await checkKeysOfRunning(wanted.layout, running.layout); // no replica runs yet
    noteStart(running.layout, 'replica-1', process.pid, 0);
    const isSaved = random.below(2) === 0;
    if (isSaved) noteOldSettings(running.layout, valuesOf(running.layout.config, ['flags.kube-apiserver']));
    const isAllowed = await checkKeysOfRunning(wanted.layout, (isSaved ? wanted : running).layout).then(
      () => true,
      () => false,
    );
    const canRead = running.keys.includes(wanted.keys[0]!) && wanted.keys.includes(running.keys[0]!);
    t.equal(isAllowed, canRead, `${running.keys.join()} to ${wanted.keys.join()}`);
    verdicts.add(isAllowed);
  }
  t.equal(verdicts.size, 2);
});
