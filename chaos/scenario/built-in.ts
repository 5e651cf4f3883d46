import { readFileSync } from 'node:fs';

/** The contents of the built-in scenario files. The build inlines them, so each path must be a string literal. */
export const builtInScenarios: ReadonlyMap<string, string> = new Map([
  ['mixed', readFileSync(new URL('../scenarios/mixed.yaml', import.meta.url), 'utf8')],
  ['kill-leader', readFileSync(new URL('../scenarios/kill-leader.yaml', import.meta.url), 'utf8')],
  ['failover', readFileSync(new URL('../scenarios/failover.yaml', import.meta.url), 'utf8')],
  ['pause', readFileSync(new URL('../scenarios/pause.yaml', import.meta.url), 'utf8')],
  ['partition', readFileSync(new URL('../scenarios/partition.yaml', import.meta.url), 'utf8')],
  ['disk', readFileSync(new URL('../scenarios/disk.yaml', import.meta.url), 'utf8')],
  ['corruption', readFileSync(new URL('../scenarios/corruption.yaml', import.meta.url), 'utf8')],
  ['maintenance', readFileSync(new URL('../scenarios/maintenance.yaml', import.meta.url), 'utf8')],
  ['power', readFileSync(new URL('../scenarios/power.yaml', import.meta.url), 'utf8')],
  ['overload', readFileSync(new URL('../scenarios/overload.yaml', import.meta.url), 'utf8')],
  ['clock', readFileSync(new URL('../scenarios/clock.yaml', import.meta.url), 'utf8')],
  ['replace', readFileSync(new URL('../scenarios/replace.yaml', import.meta.url), 'utf8')],
  ['restart-all', readFileSync(new URL('../scenarios/restart-all.yaml', import.meta.url), 'utf8')],
  ['nodes', readFileSync(new URL('../scenarios/nodes.yaml', import.meta.url), 'utf8')],
  ['calm', readFileSync(new URL('../scenarios/calm.yaml', import.meta.url), 'utf8')],
  ['short', readFileSync(new URL('../scenarios/short.yaml', import.meta.url), 'utf8')],
]);
