import { join } from 'node:path';
import { maybeReadJson } from '../../../base/files/read-json.ts';
import type { RuntimeEndpoint } from '../../../node/kubelet/runtime/runtime-connection.ts';
import { throwIfFault } from '../../../base/system/finding.ts';
import { UserError } from '../../../base/user-error.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import { familiesOf } from '../../state/config/network-ranges.ts';
import type { Layout, NodePlace } from '../../state/layout/layout.ts';
import { machineAddresses } from '../../state/layout/machine-addresses.ts';
import { prefersOci } from '../../state/layout/node-network.ts';
import { autoRuntimeOf, type AutoRuntime } from '../../state/layout/state.ts';
import { networkNote } from './network-note.ts';
import { nodeFolderFaults } from './node-folders.ts';
import { probeOci, type OciProbe } from './probe-oci.ts';
import { runtimeProblem } from './probe-runtime.ts';

export const containerdSocket = '/run/containerd/containerd.sock';

export interface RuntimeChoice {
  readonly endpoint: RuntimeEndpoint;
  /** why `nodes.runtime: auto` has fallen back to simulated containers, and how to change that; may be absent */
  readonly note?: string;
  /** the features that real containers lack on this machine, each with its fix */
  readonly lacks?: readonly string[];
  /** the programs that the node must not use for firewall rules */
  readonly refusedRules?: readonly string[];
}

interface Surroundings {
  /** the runtime that `nodes.runtime: auto` prefers */
  readonly auto?: AutoRuntime;
  readonly socket?: string;
  readonly probe?: () => Promise<OciProbe>;
}

/** Resolves `nodes.runtime` for this machine. Throws if an explicitly chosen runtime cannot run pods. */
export async function chooseRuntime(
  runtime: string,
  { auto = 'containerd', socket = containerdSocket, probe = probeOci }: Surroundings = {},
): Promise<RuntimeChoice> {
  if (runtime === 'embedded') return { endpoint: 'embedded' };
  const isOci = runtime === 'oci' || (runtime === 'auto' && auto === 'oci');
  const endpoint = isOci ? 'oci' : runtime === 'auto' ? (`unix://${socket}` as const) : (runtime as RuntimeEndpoint);
  const probed = isOci ? await probe() : undefined;
  if (probed !== undefined && probed.problem === undefined) {
    const { lacks, refusedRules } = probed;
    return { endpoint, lacks: lacks.map(({ what, next }) => `${what}. ${next}`), refusedRules };
  }
  const problem = probed === undefined ? await runtimeProblem(endpoint) : { ...probed.problem, isAbsent: false };
  if (problem === undefined) return { endpoint };
  const { what, next, isAbsent } = problem;
  if (runtime !== 'auto') {
    throw new UserError(`nodes.runtime is ${runtime}, but ${what}. ${next}, or set nodes.runtime to auto or simulated`);
  }
  if (isAbsent) return { endpoint: 'embedded' };
  const why = isOci ? what : `${socket} is unusable: ${what}`;
  return { endpoint: 'embedded', note: `containers are simulated, because ${why}. ${next}` };
}

const noteFileOf = (node: NodePlace): string => join(node.dir, 'runtime-choice.json');

/**
 * Chooses a starting node's runtime, and saves the choice for `up` and `status`. Only the first node gets an external
 * runtime (a CRI socket), because two kubelets would mistake each other's pods for their own. If the node last used
 * the `oci` runtime, throws instead of falling back to simulation.
 */
export async function runtimeForNode(
  layout: Layout,
  node: NodePlace,
  surroundings: Surroundings = {},
): Promise<RuntimeChoice> {
  const { runtime } = layout.config.nodes;
  const isForNode = prefersOci(layout) || node.name === layout.nodes[0]?.name;
  const auto = autoRuntimeOf(layout.dataDir);
  const probe = (): Promise<OciProbe> => probeOci(familiesOf(node.podCidr));
  const choice = await chooseRuntime(isForNode ? runtime : 'embedded', { probe, ...surroundings, auto });
  if (choice.note !== undefined && runtimeOf(node)?.endpoint === 'oci') {
    const simulate = 'To simulate its pods from now on, run `kuorum up --runtime simulated`';
    throw new UserError(`${node.name} has run real containers, but now ${choice.note}. ${simulate}`);
  }
  if (choice.endpoint === 'oci') nodeFolderFaults(layout.dataDir).forEach(throwIfFault);
  writeWholeSync(noteFileOf(node), `${JSON.stringify(choice, null, 2)}\n`);
  return choice;
}

/** Returns the node's runtime. Undefined if the node has never started. */
export function runtimeOf(node: NodePlace): RuntimeChoice | undefined {
  return maybeReadJson(noteFileOf(node)) as RuntimeChoice | undefined;
}

/** Shown for a node with an external runtime (a CRI socket) if this machine has only a loopback address. */
const hostNetworkNote =
  'pods with hostNetwork have the address 127.0.0.1, because this machine has no other one. ' +
  'So they cannot be endpoints of Services. Once the machine has a network, run `kuorum down` and `kuorum up`';

/**
 * Returns why the node simulates containers although the user did not ask for that, or which features its real
 * containers lack.
 */
export function runtimeNoteOf(node: NodePlace): string | undefined {
  const choice = runtimeOf(node);
  if (choice?.endpoint.startsWith('unix:') === true) {
    return machineAddresses(node.podCidr).length === 0 ? hostNetworkNote : undefined;
  }
  if (choice?.endpoint !== 'oci') return choice?.note;
  return [networkNote(), ...(choice.lacks ?? [])].filter((text) => text !== undefined).join('. Also, ') || undefined;
}

/** Returns a hint on how to switch to real containers, if an older Kuorum created the cluster with simulated ones. */
export async function switchHint(layout: Layout): Promise<string | undefined> {
  const [node] = layout.nodes;
  const isOld = layout.config.nodes.runtime === 'auto' && !prefersOci(layout);
  if (!isOld || node === undefined || runtimeOf(node)?.endpoint !== 'embedded') return undefined;
  if ((await probeOci()).problem !== undefined) return undefined;
  return (
    'This cluster still simulates containers, because an older version of Kuorum created it. ' +
    'To run real ones: `kuorum down`, then `kuorum up --runtime oci`'
  );
}
