import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isManifestName } from '../../api/codec/manifest-objects.ts';
import type { CustomResourceDefinition } from '../../api/types/apiextensions-v1.ts';
import type { Deployment } from '../../api/types/apps-v1.ts';
import type { RoleBinding } from '../../api/types/rbac-v1.ts';
import { UserError } from '../../base/user-error.ts';
import { readManifests } from '../../library/read-manifests.ts';
import type { FoundObject } from '../../library/read-manifests.ts';

export type Manifest = FoundObject['object'];

export interface Step {
  /** the name of its file */
  readonly name: string;
  readonly action: 'apply' | 'patch' | 'delete';
  readonly objects: readonly Manifest[];
}

export interface Scenario {
  /** exists before the operator starts */
  readonly setup: readonly Manifest[];
  readonly steps: readonly Step[];
  /** `namespace/name` of the operator's ServiceAccount; undefined for all rights */
  readonly account: string | undefined;
}

/** Kinds that install an operator. */
const installing =
  /^(Namespace|CustomResourceDefinition|ServiceAccount|(Cluster)?Role(Binding)?|\w+WebhookConfiguration|StorageClass)$/;
/** Projects list objects for these add-ons beside their operator, which runs without them. */
const addOns = new Set(['cert-manager.io', 'monitoring.coreos.com']);

const groupOf = ({ apiVersion }: Manifest): string => apiVersion.split('/').at(-2) ?? '';
const numberOf = (name: string): number => Number(/^\d+/.exec(name)?.[0] ?? -1);
const actionOf = (name: string) => /^\d+[-_. ]+(apply|patch|delete)(?![a-z])/.exec(name.toLowerCase())?.[1];

export const ofKind = <T>(objects: readonly Manifest[], kind: RegExp): T[] =>
  objects.filter((object) => kind.test(object.kind)) as T[];

function namesIn(folder: string): string[] {
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) {
    throw new UserError(`${folder} is no folder; --steps needs one with files such as 00-crd.yaml and 01-apply.yaml`);
  }
  const isStep = (name: string): boolean =>
    statSync(join(folder, name)).isDirectory()
      ? numberOf(name) >= 0
      : (numberOf(name) >= 0 && /\.(ya?ml|json)$/i.test(name)) ||
        (isManifestName(name) && !/^(\.|package(-lock)?\.json$)/.test(name));
  const names = readdirSync(folder).filter(isStep);
  if (names.length === 0) throw new UserError(`${folder} has no manifests, such as 00-crd.yaml and 01-apply.yaml`);
  return names.sort((a, b) => numberOf(a) - numberOf(b) || (a < b ? -1 : 1));
}

const idOf = ({ name, namespace }: { name?: string; namespace?: string }): string =>
  `${namespace || 'default'}/${name}`;
const accountOf = ({ metadata, spec }: Deployment): string =>
  idOf({ ...metadata, name: spec?.template.spec?.serviceAccountName ?? 'default' });

const accountsWithRights = (setup: readonly Manifest[]): string[] =>
  ofKind<RoleBinding>(setup, /RoleBinding$/).flatMap(({ subjects = [], metadata }) =>
    subjects.filter(({ kind }) => kind === 'ServiceAccount').map((one) => idOf({ ...metadata, ...one })),
  );

/** The operator's own Deployment gets no pods, because the process stands for them. */
function stopOwnDeployment(setup: readonly Manifest[]): void {
  const accounts = accountsWithRights(setup);
  for (const deployment of ofKind<Deployment>(setup, /^Deployment$/)) {
    if (deployment.spec && accounts.includes(accountOf(deployment))) deployment.spec.replicas = 0;
  }
}

/** Returns the ServiceAccount that has rights. Of several, it is the one that a Deployment uses. */
function accountIn(setup: readonly Manifest[]): string | undefined {
  const used = ofKind<Deployment>(setup, /^Deployment$/).map(accountOf);
  const all = [...new Set(accountsWithRights(setup))];
  const [first, second] = all.some((id) => used.includes(id)) ? all.filter((id) => used.includes(id)) : all;
  if (second === undefined) return first;
  throw new UserError(`the steps give rights to ${all.join(' and ')}: name the operator's with --service-account`);
}

/**
 * Reads a folder of steps. The setup is what comes before the first of them:
 *
 *     rbac.yaml, 00-install/    without a number or with 0: setup, except for custom resources
 *     01-apply.yaml             its definitions, namespaces and rights are setup; the rest is step 1
 *     02-patch.yaml             step 2
 */
export async function readScenario(folder: string, account: string | undefined, note: (text: string) => void) {
  const setup: Manifest[] = [];
  const steps: Step[] = [];
  const groups = new Set<string>();
  const files: Step[] = [];
  for (const name of namesIn(folder)) {
    const objects = (await readManifests([join(folder, name)], note)).map(({ object }) => object);
    for (const { spec } of ofKind<CustomResourceDefinition>(objects, /^CustomResourceDefinition$/))
      groups.add(spec.group);
    files.push({ name, action: (actionOf(name) ?? 'apply') as Step['action'], objects });
  }
  for (const [index, { name, action, objects }] of files.entries()) {
    const isInstall = numberOf(name) <= 0 && actionOf(name) === undefined;
    const isFirst = action === 'apply' && steps.length === 0;
    // a last file of such kinds is the step of an operator that watches them
    const mayInstall = isFirst && actionOf(name) === undefined && index < files.length - 1;
    const own: Manifest[] = [];
    for (const object of objects) {
      const { kind, metadata } = object;
      const isCustom = groups.has(groupOf(object));
      if (!isCustom && addOns.has(groupOf(object))) note(`${name}: ${kind} ${metadata.name} is left out`);
      else if (isInstall ? !isCustom : mayInstall && installing.test(kind)) setup.push(object);
      else if (isFirst && kind === 'CustomResourceDefinition') setup.push(object);
      else own.push(object);
    }
    if (own.length > 0) steps.push({ name, action, objects: own });
  }
  stopOwnDeployment(setup);
  const chosen = account === undefined || account.includes('/') ? account : `default/${account}`;
  return { setup, steps, account: account === 'none' ? undefined : (chosen ?? accountIn(setup)) } satisfies Scenario;
}
