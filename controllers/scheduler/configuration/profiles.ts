import { getOwn } from '../../../api/meta/clone.ts';
import type { FilterPlugin, ScorePlugin } from '../framework.ts';
import { defaultProfile, type Profile } from '../profile.ts';
import { knownPlugins, type ConfiguredPlugin } from './plugin-arguments.ts';
import { Section } from './section.ts';

interface Choice {
  readonly name: string;
  readonly weight: number | undefined;
}
/** The plugins that the scheduler's configuration file enables and disables at one extension point. */
interface PluginSet {
  readonly enabled: readonly Choice[];
  readonly disabled: ReadonlySet<string>;
}

function pluginSet(points: Section, point: string): PluginSet {
  const set = points.section(point);
  const read = (list: 'enabled' | 'disabled'): Choice[] =>
    set.sections(list).map((each) => {
      const name = each.text('name', '');
      // a plugin that the file lists without a weight gets 1, not its default weight in Kubernetes
      const weight = each.integer('weight', 1) || 1;
      each.end();
      if (!Object.hasOwn(knownPlugins, name) && !(list === 'disabled' && name === '*'))
        each.fail('name', `plugin "${name}" does not exist`);
      if (list === 'disabled' && name === 'GangScheduling') each.fail('name', `${name} cannot be disabled`);
      return { name, weight };
    });
  const enabled = read('enabled');
  const disabled = read('disabled');
  set.end();
  return { enabled, disabled: new Set(disabled.map(({ name }) => name)) };
}

/** Returns the enabled plugins: first Kubernetes' default ones, in their order, then those that the file adds. */
function merged({ enabled, disabled }: PluginSet): Choice[] {
  const byName = new Map(enabled.map((choice) => [choice.name, choice]));
  const isKept = (name: string): boolean => !disabled.has('*') && !disabled.has(name);
  const defaults = Object.keys(knownPlugins).filter(isKept);
  const kept = defaults.map((name) => byName.get(name) ?? { name, weight: undefined });
  return [...kept, ...enabled.filter(({ name }) => !defaults.includes(name))];
}

/** Plugins listed for the extension point take precedence over those from `multiPoint`. */
function chosenAt(everywhere: readonly Choice[], { enabled, disabled }: PluginSet): Choice[] {
  if (disabled.has('*')) return [...enabled];
  const own = new Set(enabled.map(({ name }) => name));
  const others = everywhere.filter(({ name }) => !disabled.has(name) && !own.has(name));
  const replacing = enabled.filter(({ name }) => everywhere.some((choice) => choice.name === name));
  const added = enabled.filter((choice) => !replacing.includes(choice));
  return [...replacing, ...others, ...added];
}

/**
 * Maps each extension point that cannot be configured to the one to configure instead. For example, a plugin that
 * is enabled at `filter` also runs its preFilter.
 */
const coveredBy: Readonly<Record<string, string>> = {
  preFilter: 'filter',
  preScore: 'score',
  preEnqueue: 'multiPoint',
  queueSort: 'multiPoint',
  reserve: 'multiPoint',
  permit: 'multiPoint',
  preBind: 'multiPoint',
  bind: 'multiPoint',
  postBind: 'multiPoint',
  placementGenerate: 'multiPoint',
  placementScore: 'multiPoint',
  podGroupPostFilter: 'multiPoint',
};

type Point = 'filter' | 'score' | 'postFilter';
const postFilters = ['DefaultPreemption', 'DynamicResources'];

function readPlugins(plugins: Section, plugin: (name: string) => ConfiguredPlugin): Record<Point, Choice[]> {
  const everywhere = merged(pluginSet(plugins, 'multiPoint'));
  const at = (point: Point): Choice[] => {
    const set = pluginSet(plugins, point);
    for (const { name } of set.enabled) {
      const isImplemented = point === 'postFilter' ? postFilters.includes(name) : plugin(name)[point] !== undefined;
      if (!isImplemented) plugins.fail(point, `plugin "${name}" does not implement this extension point`);
    }
    return chosenAt(everywhere, set);
  };
  const found = { filter: at('filter'), score: at('score'), postFilter: at('postFilter') };
  const on = new Set([everywhere, ...Object.values(found)].flat().map(({ name }) => name));
  for (const [point, other] of Object.entries(coveredBy)) {
    const { enabled, disabled } = pluginSet(plugins, point);
    for (const { name } of enabled) if (knownPlugins[name] === undefined) on.add(name);
    // Files often disable preFilter or preScore along with filter or score. Only the latter two decide what runs.
    const disablesRequired = disabled.size > 0 && other === 'multiPoint';
    if (disablesRequired || enabled.some(({ name }) => !on.has(name)))
      plugins.fail(point, `plugins cannot be changed here; use ${other}`);
  }
  const missing = Object.keys(knownPlugins).find((name) => knownPlugins[name] === undefined && !on.has(name));
  if (missing !== undefined) plugins.fail('multiPoint', `${missing} cannot be disabled`);
  plugins.end();
  return found;
}

function configuredPlugins(profile: Section, ignored: readonly string[]): (name: string) => ConfiguredPlugin {
  const args = new Map<string, Section>();
  for (const config of profile.sections('pluginConfig')) {
    const name = config.text('name', '');
    if (args.has(name)) config.fail('name', `duplicate value "${name}"`);
    if (!getOwn(knownPlugins, name)) config.fail('name', `plugin "${name}" takes no arguments in Kuorum`);
    const section = config.section('args');
    const kind = section.text('kind', `${name}Args`);
    section.raw('apiVersion');
    if (kind !== `${name}Args`) section.fail('kind', `must be ${name}Args`);
    config.end();
    args.set(name, section);
  }
  const made = new Map<string, ConfiguredPlugin>();
  for (const [name, configure] of Object.entries(knownPlugins)) {
    const own = args.get(name) ?? new Section(undefined, '');
    if (configure) made.set(name, configure(own, ignored));
    own.end();
  }
  return (name) => made.get(name) ?? {};
}

const percentMax = 100;

/**
 * Settings from the top level of the file, which apply to all profiles.
 * `name` is the default `schedulerName`; it is empty if each profile must set its own.
 */
export interface ProfileDefaults {
  readonly name: string;
  readonly percentageOfNodesToScore: number;
  /** resources that an extender manages and marks as `ignoredByScheduler` */
  readonly ignored: readonly string[];
}

/** Reads one entry of the file's `profiles` list. */
export function readProfile(profile: Section, defaults: ProfileDefaults): Profile {
  const schedulerName = profile.text('schedulerName', defaults.name);
  if (schedulerName === '') profile.fail('schedulerName', 'Required value');
  const percentage = profile.integer('percentageOfNodesToScore', defaults.percentageOfNodesToScore, 0, percentMax);
  const plugin = configuredPlugins(profile, defaults.ignored);
  const { filter, score, postFilter } = readPlugins(profile.section('plugins'), plugin);
  profile.end();
  const filters = filter.flatMap(({ name }): FilterPlugin | never[] => plugin(name).filter ?? []);
  const scores = score.flatMap(({ name, weight }): ScorePlugin[] => {
    const own = plugin(name).score;
    return own ? [weight === undefined ? own : { ...own, weight }] : [];
  });
  const preempts = postFilter.some(({ name }) => name === 'DefaultPreemption');
  return {
    ...defaultProfile(schedulerName),
    filters,
    scores,
    preemption: preempts ? plugin('DefaultPreemption').preemption : undefined,
    percentageOfNodesToScore: percentage,
    volumesBoundMs: plugin('VolumeBinding').volumesBoundMs,
    devicesBoundMs: plugin('DynamicResources').devicesBoundMs,
  };
}
