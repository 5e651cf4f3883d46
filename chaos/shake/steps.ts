import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { getOwn } from '../../api/meta/clone.ts';
import { isManifestName } from '../../api/codec/manifest-objects.ts';
import type { CustomResourceDefinition } from '../../api/types/apiextensions-v1.ts';
import type { Deployment } from '../../api/types/apps-v1.ts';
import type { RoleBinding } from '../../api/types/rbac-v1.ts';
import { readText } from '../../base/files/read-text.ts';
import { UserError } from '../../base/user-error.ts';
import { manifestFilesAt, readManifests, type FoundObject } from '../../library/read-manifests.ts';

import { withAnswers, type Answers } from './answers.ts';
import { deploymentEnv } from './deployment-env.ts';

export type Manifest = FoundObject['object'];

export interface Step {
  /** the name of its file */
  readonly name: string;
  readonly action: 'apply' | 'patch' | 'delete';
  readonly objects: readonly Manifest[];
}

export interface Scenario {
  /** the objects that exist before the operator starts */
  readonly setup: readonly Manifest[];
  readonly steps: readonly Step[];
  /** `namespace/name` of the operator's ServiceAccount; undefined for full permissions */
  readonly account: string | undefined;
  /** the environment variables of the operator's Deployment */
  readonly env: Readonly<Record<string, string>>;
  readonly answers: Answers;
}

/** The kinds of objects that are part of an operator's installation. */
const installing =
  /^(Namespace|CustomResourceDefinition|ServiceAccount|(Cluster)?Role(Binding)?|\w+WebhookConfiguration|StorageClass)$/;
/** The API groups of optional add-ons. Operators often ship objects of these groups, but run without them. */
const addOns = new Set(['cert-manager.io', 'monitoring.coreos.com']);

const answersBytesMax = 4 * 1024 * 1024;

const groupOf = ({ apiVersion }: Manifest): string => apiVersion.split('/').at(-2) ?? '';
const numberOf = (name: string): number => Number(/^\d+/.exec(name)?.[0] ?? -1);
const actionOf = (name: string) => /^\d+[-_. ]+(apply|patch|delete)(?![a-z])/.exec(name.toLowerCase())?.[1];

export const ofKind = <T>(objects: readonly Manifest[], kind: RegExp): T[] =>
  objects.filter((object) => kind.test(object.kind)) as T[];

function namesIn(folder: string): string[] {
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) {
    throw new UserError(
      `${folder} is not a folder; --steps needs one with files such as 00-crd.yaml and 01-apply.yaml`,
    );
  }
  const isStep = (name: string): boolean =>
    statSync(join(folder, name), { throwIfNoEntry: false })?.isDirectory()
      ? numberOf(name) >= 0
      : (numberOf(name) >= 0 && /\.(ya?ml|json)$/i.test(name)) ||
        (isManifestName(name) && !/^package(-lock)?\.json$/.test(name));
  // skip hidden files: editors create them for swap files and locks, and Emacs' lock is a dangling symlink
  const names = readdirSync(folder).filter((name) => !name.startsWith('.') && isStep(name));
  if (names.length === 0) throw new UserError(`${folder} has no manifests, such as 00-crd.yaml and 01-apply.yaml`);
  return names.sort((a, b) => numberOf(a) - numberOf(b) || (a < b ? -1 : 1));
}

/** Returns the files that the steps in a folder are read from. */
export const stepFilesIn = (folder: string): string[] =>
  namesIn(folder).flatMap((name) => manifestFilesAt(join(folder, name)));

const idOf = ({ name, namespace }: { name?: string; namespace?: string }): string =>
  `${namespace || 'default'}/${name}`;
const accountOf = ({ metadata, spec }: Deployment): string =>
  idOf({ ...metadata, name: spec?.template.spec?.serviceAccountName ?? 'default' });

const accountsWithRights = (setup: readonly Manifest[]): string[] =>
  ofKind<RoleBinding>(setup, /RoleBinding$/).flatMap(({ subjects, metadata }) =>
    (subjects ?? []).filter(({ kind }) => kind === 'ServiceAccount').map((one) => idOf({ ...metadata, ...one })),
  );

/**
 * Scales the operator's Deployment to zero, because the operator runs as a local process instead.
 * Any Deployment whose ServiceAccount has a role binding counts as the operator's.
 */
function stopOwnDeployment(setup: readonly Manifest[]): void {
  const accounts = accountsWithRights(setup);
  for (const deployment of ofKind<Deployment>(setup, /^Deployment$/)) {
    if (deployment.spec && accounts.includes(accountOf(deployment))) deployment.spec.replicas = 0;
  }
}

/**
 * Returns the ServiceAccount that has a role binding. If there are several, it returns the one that a Deployment uses.
 */
function accountIn(setup: readonly Manifest[]): string | undefined {
  const used = ofKind<Deployment>(setup, /^Deployment$/).map(accountOf);
  const all = [...new Set(accountsWithRights(setup))];
  const [first, second] = all.some((id) => used.includes(id)) ? all.filter((id) => used.includes(id)) : all;
  if (second === undefined) return first;
  throw new UserError(
    `the steps bind roles to ${all.join(' and ')}: select the operator's account with --service-account`,
  );
}

/**
 * Returns the Deployment that runs with the operator's ServiceAccount.
 * If there is none, returns a Deployment with `operator` or `controller` in its name.
 */
function ownDeployment(setup: readonly Manifest[], account: string | undefined): Deployment | undefined {
  const accounts = account === undefined ? accountsWithRights(setup) : [account];
  const all = ofKind<Deployment>(setup, /^Deployment$/);
  const withRights = all.filter((deployment) => accounts.includes(accountOf(deployment)));
  const candidates = withRights.length > 0 ? withRights : all;
  return candidates.find(({ metadata }) => /operator|controller/.test(metadata?.name ?? '')) ?? withRights[0];
}

async function envIn(setup: readonly Manifest[], account: string | undefined, note: (text: string) => void) {
  const deployment = ownDeployment(setup, account);
  if (deployment === undefined) return {};
  const env = await deploymentEnv(deployment, setup, note);
  const overridden = Object.keys(env).filter((name) => (getOwn(process.env, name) ?? env[name]) !== env[name]);
  if (overridden.length > 0)
    note(`your environment overrides ${overridden.join(', ')} of Deployment ${deployment.metadata?.name}`);
  return env;
}

/**
 * Returns the text of a file such as `answers.yaml` or `02-answers.yaml`.
 * Undefined for any other file, and for a Kubernetes manifest with such a name.
 */
function answersTextOf(folder: string, name: string): string | undefined {
  if (!/^(\d+[-_. ]+)?answers\.ya?ml$/i.test(name)) return undefined;
  const text = readText(join(folder, name), answersBytesMax);
  return /^["']?apiVersion\b/m.test(text) ? undefined : text;
}

/**
 * Reads a folder of steps, and separates the setup (the objects that exist before the operator starts):
 *
 *     rbac.yaml, 00-install/    without a number or with 0: setup, except for custom resources
 *     01-apply.yaml             step 1, except for its CRDs, which belong to the setup
 *     02-patch.yaml             step 2
 *     02-answers.yaml           fake responses of pods to the operator's exec and HTTP requests, from step 2 on
 *
 * If the first step has no action in its file name, its namespaces and RBAC objects belong to the setup too.
 */
export async function readScenario(folder: string, account: string | undefined, note: (text: string) => void) {
  const setup: Manifest[] = [];
  const steps: Step[] = [];
  const groups = new Set<string>();
  const files: Step[] = [];
  const answerTexts = new Map<string, string>();
  for (const name of namesIn(folder)) {
    const answersText = answersTextOf(folder, name);
    if (answersText !== undefined) {
      answerTexts.set(name, answersText);
      continue;
    }
    const objects = (await readManifests([join(folder, name)], note)).map(({ object }) => object);
    for (const { spec } of ofKind<CustomResourceDefinition>(objects, /^CustomResourceDefinition$/))
      groups.add(spec.group);
    const [meant] = /(?<![a-z])(delete|patch)(?![a-z])/i.exec(name) ?? [];
    if (meant !== undefined && actionOf(name) === undefined)
      note(`${name} is applied. To ${meant.toLowerCase()} its objects, name it like 03-${meant.toLowerCase()}.yaml`);
    files.push({ name, action: (actionOf(name) ?? 'apply') as Step['action'], objects });
  }
  for (const [index, { name, action, objects }] of files.entries()) {
    const isInstall = numberOf(name) <= 0 && actionOf(name) === undefined;
    const isFirst = action === 'apply' && steps.length === 0;
    // namespaces and RBAC objects in the last file are not setup, because the operator may reconcile those kinds
    const mayInstall = isFirst && actionOf(name) === undefined && index < files.length - 1;
    const own: Manifest[] = [];
    for (const object of objects) {
      const { kind, metadata } = object;
      const isCustom = groups.has(groupOf(object));
      if (!isCustom && addOns.has(groupOf(object)))
        note(`${name}: ${kind} ${metadata.name} is left out, because it needs an add-on`);
      else if (!isCustom && (isInstall || (mayInstall && installing.test(kind)))) setup.push(object);
      else if (isFirst && kind === 'CustomResourceDefinition') setup.push(object);
      else own.push(object);
    }
    if (own.length > 0) steps.push({ name, action, objects: own });
  }
  stopOwnDeployment(setup);
  let answers: Answers = { exec: [], ports: [] };
  for (const [name, text] of answerTexts) {
    const stepsBefore = steps.filter((step) => numberOf(step.name) < numberOf(name)).length;
    answers = withAnswers(answers, text, join(folder, name), numberOf(name) <= 0 ? 0 : stepsBefore + 1);
  }
  const named = account === undefined || account.includes('/') ? account : `default/${account}`;
  const chosen = account === 'none' ? undefined : (named ?? accountIn(setup));
  return { setup, steps, account: chosen, env: await envIn(setup, chosen, note), answers } satisfies Scenario;
}
