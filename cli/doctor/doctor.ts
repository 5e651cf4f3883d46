import { print } from '../../base/print.ts';
import { messageOf } from '../../base/user-error.ts';
import { removeLeftoverCgroups } from '../../node/namespaces/left-cgroups.ts';
import {
  Cluster,
  checkData,
  checkLoopback,
  checkPorts,
  checkProcesses,
  checkRanges,
  checkRunFiles,
  checkRuntime,
  dataDirFor,
  editedFiles,
  folderToStart,
  onWantedPorts,
  runningComponents,
  stateOf,
  wantedFor,
} from '../../cluster/cluster.ts';
import type { UpOptions } from '../../cluster/cluster.ts';
import { componentsOf, removalReasonOf, findState, layoutOf, refuseRoot } from '../../cluster/files.ts';
import type { ClusterConfig, Layout } from '../../cluster/files.ts';
import { readableErrorText } from '../../cluster/process.ts';
import { reportLongWaits } from '../choice/change-cluster.ts';
import { checkFlags } from '../components/check-flags.ts';
import { colors as pc } from '../colors.ts';
import { counted } from '../../base/text/counted.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { checkCertificates, checkClock } from './certificate-check.ts';
import { faultOf, ok, warning, type Finding } from '../../base/system/finding.ts';
import { checkOpenFiles, checkProcessLimit } from '../../base/system/limit-checks.ts';
import { wantsJson } from '../wants-json.ts';
import { checkFolder } from './folder-check.ts';
import * as machine from './machine-checks.ts';

export interface DoctorOptions extends UpOptions {
  readonly output?: string;
}

async function checkMachine(toStart: number): Promise<Finding[]> {
  return [
    ok('node', `Node.js ${process.versions.node}`), // bin/run-bundle.cjs has refused an old one
    await machine.checkNativeModules(),
    await checkLoopback(),
    checkOpenFiles(),
    checkProcessLimit(),
    machine.checkMemory(toStart),
    machine.checkProxy(),
    await machine.kubectl(),
  ];
}

async function checkCluster(layout: Layout, hasData: boolean): Promise<Finding[]> {
  const findings = [
    checkRanges(layout),
    ...(await checkFolder(layout.dataDir)),
    await checkPorts(layout, hasData),
    ...(await checkRuntime(layout)),
  ];
  if (!hasData) return findings;
  const certificates = checkCertificates(layout);
  findings.push(checkClock(layout), certificates, ...checkData(layout), ...checkRunFiles(layout));
  for (const file of editedFiles(layout.config, layout))
    findings.push(warning('processes', `${file} has changed since the start`, 'kuorum down && kuorum up'));
  // without certificates we cannot ask running components, and would report healthy ones as faulty
  if (certificates.state === 'fault' && runningComponents(layout).length > 0) return findings;
  return [...findings, ...(await checkProcesses(layout)), ...(await checkOtherMachines(layout))];
}

/** Checks that the cluster's other machines answer, even if the cluster is stopped on this machine. */
async function checkOtherMachines(layout: Layout): Promise<Finding[]> {
  if (layout.config.machines === undefined) return [];
  const dismissal = removalReasonOf(layout.config);
  if (dismissal !== undefined) return [faultOf('machines', dismissal)];
  const { machines = [], warnings = [], losses = '', replicas } = await new Cluster(layout).status();
  const silent = machines.flatMap(({ name, problem }) =>
    problem === null ? [] : warning('machines', `no answer from ${name}: ${problem}`, `kuorum status, on ${name}`),
  );
  const findings = [
    ...silent,
    ...warnings.map((text): Finding => ({ ...faultOf('machines', text), state: 'warning' })),
  ];
  if (findings.length > 0) return findings;
  const isWhole = replicas.every(({ state }) => state === 'running');
  return [isWhole ? ok('machines', losses) : { ...faultOf('machines', losses), state: 'warning' }];
}

type Subject = { readonly layout: Layout; readonly hasData: boolean; readonly wanted: ClusterConfig } | Finding;

/** Returns the existing cluster's layout, or else the one that `up` would create. Returns a finding on any error. */
export async function subjectOf(options: UpOptions): Promise<Subject> {
  try {
    const place = folderToStart(options, 'anywhere');
    const { config } = wantedFor(options, place, dataDirFor(place));
    refuseRoot(config.dataDir);
    const existing = findState(config.dataDir);
    const wanted = await onWantedPorts(config, options);
    return { layout: existing ?? layoutOf(wanted), hasData: existing !== undefined, wanted };
  } catch (error) {
    return faultOf('description', messageOf(error));
  }
}

async function refusalOfUp(config: ClusterConfig): Promise<Finding | undefined> {
  try {
    await checkFlags(layoutOf(config));
    await Cluster.plan({ config });
    return undefined;
  } catch (error) {
    return faultOf('description', readableErrorText(error));
  }
}

/** Finds all problems that affect this cluster, first on the machine and then in the cluster. Changes nothing. */
export async function examine(subject: Subject): Promise<Finding[]> {
  if ('check' in subject) return [...(await checkMachine(0)), subject];
  const { layout, hasData, wanted } = subject;
  const toStart = componentsOf(layout).filter((component) => stateOf(layout, component).pid === undefined).length;
  const description = ok(
    'description',
    `${layout.config.name} in ${layout.dataDir}${hasData ? '' : ', not created yet'}`,
  );
  const ofMachine = await checkMachine(toStart);
  const ofCluster = await checkCluster(layout, hasData);
  // `up` repeats some of the checks above, so its refusal would repeat their faults
  const hasFault = [...ofMachine, ...ofCluster].some(({ state }) => state === 'fault');
  return [...ofMachine, (hasFault ? undefined : await refusalOfUp(wanted)) ?? description, ...ofCluster];
}

/** Removes the cgroups that deleted clusters left behind. They are harmless, so the finding is always `ok`. */
function leftCgroups(): Finding {
  const { length } = removeLeftoverCgroups();
  return ok(
    'control groups',
    length === 0
      ? 'none left over from deleted clusters'
      : `removed the leftovers of ${counted(length, 'deleted cluster')}`,
  );
}

const marks = { ok: pc.green('✓'), warning: pc.yellow('!'), fault: pc.red('✗') } as const;
const nameWidth = 16;

function linesOf({ check, state, text, mend }: Finding): string {
  const line = `${marks[state]} ${check.padEnd(nameWidth)}${text}`;
  return mend === undefined ? line : `${line}\n${' '.repeat(nameWidth + 2)}${pc.cyan(`→ ${mend}`)}`;
}

/** Reminds the user to add --data-dir, or the suggested commands would act on the current folder's cluster. */
function reminderOf(subject: Subject, findings: readonly Finding[]): string[] {
  const suggestsCommand = findings.some(({ mend = '' }) => /(^|`)kuorum \w/.test(mend));
  if (!suggestsCommand || 'check' in subject || !subject.hasData) return [];
  return [`Add --data-dir ${shellQuote(subject.layout.dataDir)} to the kuorum commands above`];
}

/** `kuorum doctor`. The exit code is 1 if a check fails. */
export async function doctor(options: DoctorOptions): Promise<void> {
  const isJson = wantsJson(options.output);
  reportLongWaits();
  const subject = await subjectOf(options);
  const findings = [...(await examine(subject)), leftCgroups()];
  const count = (state: Finding['state']): number => findings.filter((finding) => finding.state === state).length;
  const faults = count('fault');
  const warnings = count('warning');
  const summary =
    faults + warnings === 0 ? 'No problems found' : `${counted(faults, 'problem')}, ${counted(warnings, 'warning')}`;
  const reminder = (options.dataDir ?? options.file) === undefined ? [] : reminderOf(subject, findings);
  const lines = [...findings.map(linesOf), '', ...reminder, summary];
  print(isJson ? JSON.stringify(findings, null, 2) : lines.join('\n'));
  if (faults > 0) process.exitCode = 1;
}
