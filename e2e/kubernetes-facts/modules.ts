/** Reads the API types of a Kubernetes release from its Go modules, which it downloads from the Go module proxy. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { readGoFile } from './go-declarations.ts';
import { packageFacts, type TypeFact } from './type-facts.ts';

/** The Go modules with API types. `folder` is the module's folder that has one subfolder per API group. */
const sources = [
  { module: 'k8s.io/api', folder: '' },
  { module: 'k8s.io/apiextensions-apiserver', folder: 'pkg/apis' },
  { module: 'k8s.io/kube-aggregator', folder: 'pkg/apis' },
];
/**
 * Beta and alpha packages that define types which are missing or different in their API group's stable version. Each
 * pattern selects the types that Kuorum serves.
 */
const unstablePackages: Readonly<Record<string, RegExp>> = {
  'apiserverinternal/v1alpha1': /./,
  'certificates/v1beta1': /\.PodCertificateRequest\w*$/,
  'coordination/v1beta1': /./,
  'resource/v1alpha3': /PoolStatus|PartitionType|Shareable/,
  'resource/v1beta1': /./,
  'scheduling/v1beta1': /./,
};
const typeFiles = /^types\w*\.go$/;
const commonPackages = [
  { module: 'k8s.io/apimachinery', folder: 'pkg/apis/meta/v1', files: /^(types\w*|group_version)\.go$/ },
  { module: 'k8s.io/apimachinery', folder: 'pkg/runtime', files: typeFiles },
  { module: 'k8s.io/apimachinery', folder: 'pkg/types', files: /^nodename\.go$/ },
];

/** Downloads a module and returns its folder. The modules of Kubernetes 1.37.2 have version 0.37.2. */
function moduleFolder(module: string, release: string): string {
  const answer = execFileSync('go', ['mod', 'download', '-json', `${module}@v${release.replace(/^1\./, '0.')}`], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  return (JSON.parse(answer) as { Dir: string }).Dir;
}

/** Returns the packages of stable versions below `top`, such as `apps/v1` and `autoscaling/v2`. */
function stablePackages(top: string): string[] {
  const folders = (path: string): string[] =>
    readdirSync(path, { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map(({ name }) => name);
  return folders(top).flatMap((group) =>
    folders(join(top, group))
      .filter((version) => /^v\d+$/.test(version) && existsSync(join(top, group, version, 'types.go')))
      .map((version) => `${group}/${version}`),
  );
}

function readPackage(path: string, folder: string, wanted = typeFiles): Record<string, TypeFact> {
  const files = readdirSync(folder).filter((name) => wanted.test(name) && !/_(test|generated)\.go$/.test(name));
  return packageFacts(
    path,
    files.map((name) => readGoFile(readFileSync(join(folder, name), 'utf8'))),
  );
}

/**
 * Returns the types of a beta version that differ from those of v1, or contain a type that differs. In the result,
 * references to all other types point to v1.
 */
export function ownTypes(
  beta: Readonly<Record<string, TypeFact>>,
  stable: Readonly<Record<string, TypeFact>>,
): Record<string, TypeFact> {
  const stableName = (name: string): string => name.replace(/\.v\d+(?:alpha|beta)\d+\.(\w+)$/, '.v1.$1');
  const own = new Set(Object.keys(beta).filter((name) => stable[stableName(name)] === undefined));
  const refer = (fact: TypeFact): TypeFact =>
    JSON.parse(JSON.stringify(fact), (_key, value: unknown) => {
      const name = typeof value === 'string' ? value.replace(/^(\[\]|map:)/, '') : '';
      return beta[name] === undefined || own.has(name) ? value : (value as string).replace(name, stableName(name));
    }) as TypeFact;
  for (let size = -1; size < own.size;) {
    size = own.size;
    for (const [name, fact] of Object.entries(beta)) {
      if (!isDeepStrictEqual(refer(fact), stable[stableName(name)])) own.add(name);
    }
  }
  return Object.fromEntries([...own].map((name) => [name, refer(beta[name] as TypeFact)]));
}

const apiType = /io\.k8s\.api\.(\w+)\.(\w+)\.\w+$/;

/**
 * A field of a stable type may have an alpha or beta type, for example if the field is behind a feature gate. Adds
 * those types to `facts`, but not the rest of their packages.
 */
function addReferenced(facts: Record<string, TypeFact>, top: string): void {
  const waiting = Object.values(facts);
  for (let fact = waiting.pop(); fact !== undefined; fact = waiting.pop()) {
    const names = [fact.of, ...Object.values(fact.fields ?? {}).map(({ type }) => type)];
    for (const [name = '', group, version] of names.map((type) => apiType.exec(type ?? '') ?? [])) {
      if (name === '' || facts[name] !== undefined) continue;
      const found = readPackage(`k8s.io/api/${group}/${version}`, join(top, group ?? '', version ?? ''))[name];
      if (found === undefined) continue;
      facts[name] = found;
      waiting.push(found);
    }
  }
}

export function readTypes(release: string): Record<string, TypeFact> {
  const facts: Record<string, TypeFact> = {};
  for (const { module, folder } of sources) {
    const top = join(moduleFolder(module, release), folder);
    for (const name of stablePackages(top)) {
      Object.assign(facts, readPackage([module, folder, name].filter(Boolean).join('/'), join(top, name)));
    }
  }
  const api = moduleFolder('k8s.io/api', release);
  for (const [name, served] of Object.entries(unstablePackages)) {
    const own = Object.entries(ownTypes(readPackage(`k8s.io/api/${name}`, join(api, name)), facts));
    Object.assign(facts, Object.fromEntries(own.filter(([type]) => served.test(type))));
  }
  addReferenced(facts, api);
  for (const { module, folder, files } of commonPackages) {
    Object.assign(facts, readPackage(`${module}/${folder}`, join(moduleFolder(module, release), folder), files));
  }
  return facts;
}
