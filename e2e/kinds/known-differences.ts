/** In Kubernetes 1.37, declarative validation rules run last and have different messages than hand-written ones. */
const laterRules = 'we use the messages and order of the hand-written rules, not of declarative validation';

/** Cases with intended differences, and their reasons, which docs/reference/divergence.md also lists. */
const known: readonly (readonly [group: string, title: RegExp, why: string])[] = [
  ['apply', /^broken YAML$/, "YAML syntax errors have our parser's wording"],
  ['pods', /^ephemeral changes$/, 'a forbidden change is not shown as a line-by-line diff'],
  ['autoscaling', /^v1 as a table$/, 'our rows include the annotations that the conversion to v1 adds'],
  ['custom', /^another version$/, 'a body with a wrong apiVersion gets no warning about unknown fields'],
  ['operators', /^apply a null$/, 'our server-side apply drops nulls, as other writes do'],
  ['operators', /^add a finalizer during the deletion$/, 'our error lists its cause once, not twice'],
  ['workloads', /^daemonsets as a table$/, 'our rows include all metadata of their objects'],
  ['access', /^role with an empty rule$|^binding of bad subjects$/, laterRules],
  ['networking', /^ingress with an empty list of rules$/, 'the error shows an empty list as if it were absent'],
  ['certificates', /^request is approved and denied$|^request is denied after its approval$/, laterRules],
  ['certificates', /^request as a table$/, 'our column descriptions come from the v1 API'],
  ['pod-certificates', /^request gets a label in v1$/, 'we keep the fields that v1 lacks, so the spec is unchanged'],
  ['cluster-classes', /^attachment with an empty spec$|^attachment by a bad driver$/, laterRules],
  ['control', /^level (of an unknown|without limits|with both|with Queue|with Reject)|^exempt level is/, laterRules],
  ['control', /^slice without addresses$/, laterRules],
  ['devices', /^claim (with bad firstAvailable|with a duplicate|with bad c|gets a bad)/, laterRules],
  ['devices', /^slice with bad (attributes|taints)$/, laterRules],
  ['registration', /^policy gets a bad status$/, 'the status of policies is not validated'],
];

export const knownDifference = (group: string, title: string): string | undefined =>
  known.find(([of, pattern]) => of === group && pattern.test(title))?.[2];

/** True if every test case may ignore this line from `differences()` in normalize.ts. */
export const isKnownLine = (line: string): boolean =>
  // our OpenAPI models have no descriptions for fields whose type is another model
  /columnDefinitions\[\d+\]\.description: "",/.test(line);
