/**
 * Writes api/data/*.json for a release of Kubernetes, and then runs the code generators. The types come from the
 * release's API modules (needs `go`). The resources, bootstrap objects and documentation come from a real
 * kube-apiserver of the same minor release.
 *
 *     KUBERNETES_RELEASE=1.37.2 KUORUM_PEERS=/tmp/peers npm run peers -- kube-apiserver
 *     KUORUM_PEERS=/tmp/peers node e2e/kubernetes-facts/update.ts 1.37.2
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { print } from '../../base/print.ts';
import type { ResourceFacts } from '../../api/schema/table.ts';
import type { Send } from '../kinds/play.ts';
import { withRealServer } from '../kinds/real-server.ts';
import { findPeer } from '../../testing/peers.ts';
import { readBootstrapObjects } from './bootstrap-facts.ts';
import { descriptionModule, readDescriptionData } from './descriptions.ts';
import { readTypes } from './modules.ts';
import { readResources } from './resource-facts.ts';

/**
 * Kubernetes serves this API version only if it is enabled. Kuorum always serves it, because clients may rely on it.
 */
const alwaysServed = ({ group, version }: ResourceFacts): boolean =>
  group === 'authentication.k8s.io' && version === 'v1beta1';

/** Sorts the fields of objects, so that the output of two runs differs only where Kubernetes has changed. */
function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([key, field]) => [key, sorted(field)]));
}

const line = (value: unknown): string => JSON.stringify(value);

function writeList(name: string, items: readonly unknown[]): void {
  writeFileSync(`api/data/${name}.json`, `[\n${items.map(line).join(',\n')}\n]\n`);
  print(`${name}: ${items.length}`);
}

const release = process.argv[2] ?? '';
const [, minor] = /^1\.(\d+)\.\d+$/.exec(release) ?? [];
if (minor === undefined) throw new Error('name a release: node e2e/kubernetes-facts/update.ts 1.37.2');

const version = execFileSync(findPeer('kube-apiserver') ?? 'kube-apiserver', ['--version'], { encoding: 'utf8' });
if (!version.includes(` v1.${minor}.`)) throw new Error(`needs a kube-apiserver of 1.${minor}, not ${version.trim()}`);

const types = sorted(readTypes(release)) as object;
writeFileSync(
  'api/data/kubernetes-types.json',
  `{\n${Object.entries(types)
    .map(([name, fact]) => `${line(name)}:${line(fact)}`)
    .join(',\n')}\n}\n`,
);
print(`kubernetes-types: ${Object.keys(types).length}`);

async function readApi(send: Send): Promise<void> {
  const known = JSON.parse(readFileSync('api/data/kubernetes-resources.json', 'utf8')) as ResourceFacts[];
  writeList('kubernetes-resources', [...(await readResources(send)), ...known.filter(alwaysServed)]);
  const descriptions = await readDescriptionData(send, (type) => !type.includes('beta') || Object.hasOwn(types, type));
  writeFileSync('apiserver/openapi/descriptions.generated.ts', descriptionModule(descriptions));
  print(`descriptions: ${descriptions.texts.length}`);
}

const emulated = { minor: Number(minor) };
await withRealServer(
  async (send) => writeList('kubernetes-bootstrap', (await readBootstrapObjects(send)).map(sorted)),
  emulated,
);
await withRealServer(readApi, {
  ...emulated,
  served: 'api/all',
  features: ['GenericWorkload'],
});
for (const generator of ['generate-api', 'generate-bootstrap-policy']) {
  execFileSync(process.execPath, [`tools/${generator}.ts`], { stdio: 'inherit' });
}
