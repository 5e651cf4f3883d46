import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { messageOf } from '../../../base/message-of.ts';
import type { Section } from './section.ts';

/** An HTTP server that takes part in scheduling decisions. It is called for a step only if its `…Verb` is set. */
export interface ExtenderSettings {
  readonly urlPrefix: string;
  readonly filterVerb?: string;
  readonly prioritizeVerb?: string;
  readonly preemptVerb?: string;
  readonly bindVerb?: string;
  /** the multiplier for the extender's node scores, which range from 0 to 10 */
  readonly weight: number;
  readonly timeoutMs: number;
  /** true if the extender caches the nodes, so the scheduler sends it only their names */
  readonly nodeCacheCapable: boolean;
  /** true if the scheduler skips the extender when a call to it fails */
  readonly ignorable: boolean;
  /**
   * The extender is called only for pods that need one of these resources. If the list is empty, it is called for all
   * pods.
   */
  readonly managedResources: readonly string[];
  /** resources that the scheduler ignores when it checks whether a pod fits a node */
  readonly ignoredResources: readonly string[];
  readonly tls: ExtenderTls | undefined;
}

/** certificates and keys as PEM */
export interface ExtenderTls {
  readonly insecure: boolean;
  readonly serverName: string | undefined;
  readonly ca: string | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
}

const timeoutMsDefault = 5_000;

/** Inline data takes precedence over files. */
function readPem(section: Section, name: 'ca' | 'cert' | 'key', folder: string): string | undefined {
  const data = section.text(`${name}Data`, '');
  const file = section.text(`${name}File`, '');
  if (data !== '') return Buffer.from(data, 'base64').toString();
  if (file === '') return undefined;
  try {
    return readFileSync(resolve(folder, file), 'utf8');
  } catch (error) {
    return section.fail(`${name}File`, messageOf(error));
  }
}

function readTls(extender: Section, folder: string): ExtenderTls | undefined {
  const isSecure = extender.boolean('enableHTTPS', false);
  const section = extender.section('tlsConfig');
  const tls = {
    insecure: section.boolean('insecure', false),
    serverName: section.text('serverName', '') || undefined,
    ca: readPem(section, 'ca', folder),
    cert: readPem(section, 'cert', folder),
    key: readPem(section, 'key', folder),
  };
  section.end();
  // as in Kubernetes: without a CA, the server is not verified
  return isSecure && tls.ca === undefined ? { ...tls, insecure: true } : tls;
}

function readExtender(section: Section, folder: string): ExtenderSettings {
  const verb = (name: string): string | undefined => section.text(name, '') || undefined;
  const managed = section.sections('managedResources').map((each) => {
    const name = each.text('name', '');
    if (!name.includes('/')) each.fail('name', 'is an invalid extended resource name');
    const ignored = each.boolean('ignoredByScheduler', false);
    each.end();
    return { name, ignored };
  });
  const settings = {
    urlPrefix: section.text('urlPrefix', ''),
    filterVerb: verb('filterVerb'),
    prioritizeVerb: verb('prioritizeVerb'),
    preemptVerb: verb('preemptVerb'),
    bindVerb: verb('bindVerb'),
    weight: section.integer('weight', 0),
    timeoutMs: section.durationMs('httpTimeout', 0) || timeoutMsDefault,
    nodeCacheCapable: section.boolean('nodeCacheCapable', false),
    ignorable: section.boolean('ignorable', false),
    managedResources: managed.map(({ name }) => name),
    ignoredResources: managed.filter(({ ignored }) => ignored).map(({ name }) => name),
    tls: readTls(section, folder),
  };
  if (!/^https?:\/\//.test(settings.urlPrefix)) section.fail('urlPrefix', 'must be a URL');
  if (settings.prioritizeVerb !== undefined && settings.weight === 0)
    section.fail('weight', 'must have a positive weight applied to it');
  section.end();
  return settings;
}

/** File paths in the configuration are relative to `folder`. */
export function readExtenders(root: Section, folder: string): ExtenderSettings[] {
  const sections = root.sections('extenders');
  const extenders = sections.map((section) => readExtender(section, folder));
  const binders = extenders.filter(({ bindVerb }) => bindVerb !== undefined).length;
  if (binders > 1) root.fail('extenders', 'only one extender can implement bind');
  const managed = extenders.flatMap(({ managedResources }) => managedResources);
  const twice = managed.find((name, i) => managed.indexOf(name) < i);
  if (twice !== undefined) root.fail('extenders', `duplicate extender managed resource name "${twice}"`);
  return extenders;
}
