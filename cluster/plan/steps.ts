import { counted } from '../../base/text/counted.ts';
import type { Work } from '../changes/unfinished-work.ts';
import { routerName } from '../layout/layout.ts';
import { nodesText } from '../objects/drain-nodes.ts';
import type { RunState } from '../processes/processes.ts';
import type { Origin } from '../project/origin.ts';

/** A component to wait for, with its state before the plan runs. */
export interface Awaited {
  readonly component: string;
  readonly was: RunState;
}

/** One thing to do for a cluster. Each step can repeat, so a new plan continues an interrupted one. */
export type Step =
  /** changes the members, so the other steps are planned after it */
  | { readonly do: 'finish'; readonly work: Work['kind'] }
  | { readonly do: 'drain'; readonly nodes: readonly string[] }
  | { readonly do: 'stop'; readonly components: readonly string[] }
  /** comes before `save`, so that no start takes them for members with data */
  | { readonly do: 'reserve'; readonly replicas: readonly string[] }
  /** `changed` has the keys of cluster.yaml that differ from the stored ones; undefined for a new cluster */
  | { readonly do: 'save'; readonly changed: readonly string[] | undefined; readonly origin: Origin | undefined }
  | { readonly do: 'load-snapshot'; readonly file: string }
  | { readonly do: 'certificates'; readonly names: readonly string[] }
  | { readonly do: 'kubeconfig' }
  /** does not wait, so that all components start at the same time */
  | { readonly do: 'start'; readonly component: string; readonly mayStartRouter?: boolean }
  | { readonly do: 'restart'; readonly component: string; readonly leads: boolean; readonly allowsOutage: boolean }
  /** a replica without its data would vote without regard to its earlier promises */
  | { readonly do: 'skip-lost'; readonly replica: string }
  /** ends the run if no majority answers. The components keep running, and become ready when it does */
  | { readonly do: 'meet-machines' }
  | { readonly do: 'wait'; readonly components: readonly Awaited[] }
  /** heals `known`, and the replicas that found damage in their data as they started */
  | { readonly do: 'heal'; readonly known: readonly string[] }
  | { readonly do: 'add-learner'; readonly replica: string }
  | { readonly do: 'promote'; readonly replicas: readonly string[] }
  | { readonly do: 'hand-over'; readonly from: readonly string[]; readonly to: readonly string[] }
  | { readonly do: 'remove'; readonly replica: string; readonly joinsAgain: boolean }
  | { readonly do: 'forget'; readonly replicas: readonly string[] }
  | { readonly do: 'objects' }
  | { readonly do: 'nodes' }
  | { readonly do: 'copy-volumes' };

const list = (names: readonly string[]): string => names.join(', ');

/** Returns the step as `kuorum up --dry-run` prints it. */
export function stepText(step: Step): string {
  switch (step.do) {
    case 'finish':
      return `finish the interrupted \`kuorum ${step.work}\`, then plan the other steps`;
    case 'drain':
      return `drain ${nodesText(step.nodes)}`;
    case 'reserve':
      return `record that these replicas are new: ${list(step.replicas)}`;
    case 'stop':
      return `stop ${list(step.components)}, because the size of the cluster changes`;
    case 'save':
      if (step.changed === undefined) return 'save the settings of a new cluster';
      return step.changed.length === 0 ? 'keep the settings' : `save the changed settings: ${list(step.changed)}`;
    case 'load-snapshot':
      return `fill the store from ${step.file}`;
    case 'certificates':
      return `make ${counted(step.names.length, 'certificate')}${step.names.length > 4 ? '' : `: ${list(step.names)}`}`;
    case 'kubeconfig':
      return 'keep the kubeconfig up to date';
    case 'start':
      return `start ${step.component}${step.mayStartRouter ? `, and the router (${routerName}) if the node runs real containers` : ''}`;
    case 'restart':
      if (step.component.startsWith('node-')) return `restart the kubelet of ${step.component}`;
      return `restart ${step.component}${step.leads ? ', which leads now' : ''}`;
    case 'skip-lost':
      return `do not start ${step.replica}, because it has lost its data`;
    case 'meet-machines':
      return 'connect to the other machines, and skip the next steps if no majority answers';
    case 'wait': {
      const names = step.components.map(({ component, was }) =>
        was === 'paused' ? `${component} (paused)` : component,
      );
      return `wait until these are ready: ${list(names)}`;
    }
    case 'heal':
      return `heal ${step.known.length === 0 ? 'any replica that finds its data damaged' : list(step.known)}`;
    case 'add-learner':
      return `add ${step.replica} as a learner, and start it`;
    case 'promote':
      return `promote when they have caught up: ${list(step.replicas)}`;
    case 'hand-over':
      return `hand the leadership over if one of these leads: ${list(step.from)}`;
    case 'remove':
      return `move the clients of ${step.replica} to the others, remove its member, stop it and delete its data`;
    case 'forget':
      return `release the ports and certificates of ${list(step.replicas)}`;
    case 'objects':
      return "create the cluster's own objects where they are missing";
    case 'nodes':
      return 'match the Node objects with nodes.count and nodes.groups';
    case 'copy-volumes':
      return 'copy the volumes that the restored backup names and this cluster lacks';
    default:
      return step satisfies never;
  }
}
