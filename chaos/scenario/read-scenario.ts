import { existsSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { dayMs } from '../../base/clock.ts';
import { parseLabelSelector } from '../../api/meta/labels.ts';
import { mebibyte, readText } from '../../base/files/read-text.ts';
import { didYouMean } from '../../base/text/suggest.ts';
import { ownDurationMs } from '../../base/time/go-duration.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { faultKindOf, faultNames, type FaultName } from '../faults/fault-table.ts';
import type { FaultEntry } from '../faults/scheduled-fault.ts';
import type { TimeRange } from '../faults/fault-settings.ts';
import { builtInScenarios } from './built-in.ts';
import { workloadPattern, type Expectation, type Scenario, type SetUpStep } from './scenario.ts';
import { YamlValue } from './yaml-value.ts';

function timeOf(value: YamlValue, text = value.text()): number {
  const ms = ownDurationMs(text.trim());
  if (ms !== undefined && ms <= dayMs) return Math.round(ms);
  return value.refuse(`must be a time of at most 24h with its unit, such as 500ms, 5s or 2m, not "${value.text()}"`);
}

function rangeOf(value: YamlValue): TimeRange {
  const parts = value.text().split('-');
  const [low = 0, high = low] = parts.map((part) => timeOf(value, part));
  return low <= high && parts.length <= 2 ? [low, high] : value.refuse('must be a time, or a range such as 1s-4s');
}

function chanceOf(value: YamlValue): number {
  const percent = Number(/^(\d+(?:\.\d+)?) ?%$/.exec(value.text())?.[1]);
  return percent <= 100 ? percent / 100 : value.refuse(`must be from 0% to 100%, not "${value.text()}"`);
}

/** Reads `app=web`, or a map of labels. */
function selectorOf(value: YamlValue, example = 'app=web'): string {
  const labels = value.isMap ? value.pairs().map(([key, label]) => `${key.text()}=${label?.text() ?? ''}`) : undefined;
  const text = labels?.join() ?? value.text();
  if (!/=|\sin\s*\(|\snotin\s*\(/.test(text)) value.refuse(`must select pods, such as ${example}, not "${text}"`);
  try {
    parseLabelSelector(text);
  } catch (error) {
    value.refuse(`is not a label selector: ${messageOf(error)}`);
  }
  return text;
}

function refuseAll(values: readonly (YamlValue | undefined)[], where: string): void {
  for (const value of values) value?.refuse(`has no effect ${where}`);
}

function targetOf(fault: FaultName, value: YamlValue): string {
  const { hits } = faultKindOf(fault);
  if (hits === 'all') refuseAll([value], `for ${fault}, which hits all replicas`);
  if (hits === 'pods') return selectorOf(value);
  const text = value.isMap ? 'labels' : value.text().toLowerCase();
  const isReplica = /^(leader|follower|replica-\d+)$/.test(text);
  if (hits === 'node' ? !isReplica && /^[\w.-]+$/.test(text) && !value.isMap : isReplica) return text;
  const wanted = hits === 'node' ? 'a node, such as node-1' : 'leader, follower or a replica such as replica-2';
  const others =
    hits === 'node'
      ? 'To hit a replica or pods, use a fault such as kill or pod-kill'
      : 'To hit a node or pods, use a fault whose name begins with node- or pod-';
  return value.refuse(`of ${fault} must be ${wanted}, not ${value.isMap ? text : `"${text}"`}. ${others}`);
}

const faultKeys = ['fault', 'target', 'namespace', 'count', 'at', 'duration', 'weight', 'extra'] as const;

function faultOf(item: YamlValue, isRandom: boolean): FaultEntry {
  const fields: Partial<Record<(typeof faultKeys)[number], YamlValue>> = item.isMap
    ? item.fields(faultKeys)
    : { fault: item };
  const { target, namespace, count, at, duration, weight, extra } = fields;
  const fault = (fields.fault ?? item.refuse('needs its kind, as in "fault: kill"')).oneOf(faultNames);
  const kind = faultKindOf(fault);
  if (isRandom) refuseAll([at], 'with "order: random"');
  else refuseAll([weight, extra], 'without "order: random"');
  if (kind.hits !== 'pods') refuseAll([namespace, count], `for ${fault}, which hits no pods`);
  else if (target === undefined) item.refuse(`${fault} needs the labels of its pods, as in "target: app=web"`);
  if (kind.durationMs[1] === 0) refuseAll([duration], `for ${fault}, which has no duration`);
  return {
    fault,
    place: item.place,
    target: target && targetOf(fault, target),
    namespace: namespace?.text(),
    count: count && (count.text().toLowerCase() === 'all' ? 'all' : count.wholeNumber(1, 1000)),
    atMs: at && timeOf(at),
    durationMs: duration && rangeOf(duration),
    weight: weight ? weight.wholeNumber(1, 1000) : 1,
    isExtra: extra?.oneOf(['true', 'false']) === 'true',
  };
}

function faultsOf(list: YamlValue, isRandom: boolean): FaultEntry[] {
  let lastMs = 0;
  const faults = list.list('the fault').map((item) => {
    const entry = faultOf(item, isRandom);
    if (entry.atMs !== undefined && entry.atMs < lastMs) item.refuse('is earlier than the one before; sort by "at"');
    lastMs = entry.atMs ?? lastMs;
    return entry;
  });
  if (faults.length > 0 && faults.every(({ isExtra }) => isExtra)) list.refuse('needs a fault without "extra"');
  return faults;
}

function stepOf(item: YamlValue, folder: string): SetUpStep {
  const { apply, run } = item.fields(['apply', 'run']);
  if (run && !apply) return { place: item.place, run: run.text() };
  if (run || !apply) return item.refuse('needs either "apply" or "run"; begin each step with "- "');
  const path = resolve(folder, apply.text());
  return existsSync(path) ? { place: item.place, apply: path } : apply.refuse(`names ${path}, which does not exist`);
}

function expectationOf(item: YamlValue): Expectation {
  const keys = ['writesResumeWithin', 'ready', 'run', 'atLeast', 'namespace', 'within'] as const;
  const { writesResumeWithin, ready, run, atLeast, namespace, within } = item.fields(keys);
  const { place } = item;
  if ([writesResumeWithin, ready, run].filter(Boolean).length !== 1)
    item.refuse('needs exactly one of writesResumeWithin, ready and run; begin each expectation with "- "');
  const withinMs = within && timeOf(within);
  if (ready) {
    const isWorkload = !ready.isMap && workloadPattern.test(ready.text());
    const pods = isWorkload ? ready.text().toLowerCase() : selectorOf(ready, 'deployment/web or app=web');
    if (!isWorkload && !atLeast) ready.refuse('has a label selector, so it needs a pod count such as "atLeast: 2"');
    const count = atLeast && atLeast.wholeNumber(1, 100_000);
    return { place, ready: pods, namespace: namespace?.text() ?? 'default', atLeast: count, withinMs: withinMs ?? 0 };
  }
  refuseAll([atLeast, namespace], 'without "ready"');
  if (run) return { place, run: run.text(), withinMs };
  refuseAll([within], 'with "writesResumeWithin"');
  return { place, writesResumeWithinMs: timeOf(writesResumeWithin!) };
}

const clusterKeys = ['replicas', 'nodes', 'runtime'] as const;
const scheduleKeys = ['order', 'duration', 'gap', 'leaderChance', 'overlapChance'] as const;

/** Reads the text of a scenario file. Errors have the form `file:line: reason`. */
export function parseScenario(text: string, name: string, folder: string): Scenario {
  const root = YamlValue.parse(text, name, 'the scenario');
  const fields = root.fields(['description', ...clusterKeys, ...scheduleKeys, 'setup', 'faults', 'expect']);
  const isRandom = fields.order?.oneOf(['listed', 'random']) === 'random';
  if (!isRandom)
    refuseAll(
      [fields.overlapChance],
      'without "order: random". To make listed faults overlap, set their start times with "at"',
    );
  const scenario: Scenario = {
    name,
    folder,
    replicas: fields.replicas && Number(fields.replicas.oneOf(['1', '3', '5'])),
    nodes: fields.nodes && fields.nodes.wholeNumber(0, 10),
    runtime: fields.runtime?.oneOf(['simulated', 'oci']),
    durationMs: fields.duration && timeOf(fields.duration),
    isRandom,
    gapMs: fields.gap ? rangeOf(fields.gap) : [2000, 2000],
    leaderChance: fields.leaderChance ? chanceOf(fields.leaderChance) : 0.5,
    overlapChance: fields.overlapChance ? chanceOf(fields.overlapChance) : 0,
    setUp: fields.setup?.list('the step').map((item) => stepOf(item, folder)) ?? [],
    faults: faultsOf(fields.faults ?? root.refuse('needs a list "faults"'), isRandom),
    expect: fields.expect?.list('the expectation').map(expectationOf) ?? [],
  };
  if (scenario.faults.length === 0 && scenario.expect.length > 0)
    refuseAll([fields.expect], 'without faults, because expectations apply from the first fault on');
  return scenario;
}

/** Returns the text of a built-in scenario, or of a scenario file. */
export function scenarioText(name: string): string {
  const text = builtInScenarios.get(name);
  if (text !== undefined) return text;
  const stat = statSync(name, { throwIfNoEntry: false });
  if (stat !== undefined && !stat.isDirectory()) return readText(name, mebibyte);
  if (/[./]/.test(name)) throw new UserError(`${name}: ${stat ? 'is a folder, not a file' : 'no such file'}`, 2);
  const names = [...builtInScenarios.keys()];
  const choices = `Choose one of ${names.join(', ')}, or name a file${didYouMean(name, names)}`;
  throw new UserError(`unknown scenario "${name}". ${choices}`, 2);
}

export const readScenario = (name: string): Scenario => parseScenario(scenarioText(name), name, resolve(dirname(name)));
