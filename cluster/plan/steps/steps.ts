/** All kinds of steps. Each kind is defined in another file of this folder, with its fields, description and action. */
import * as machines from './machine-steps.ts';
import * as members from './member-steps.ts';
import * as starts from './start-steps.ts';
import type { StepKind } from './step-kind.ts';

const kinds = {
  finish: starts.finish,
  drain: starts.drain,
  stop: starts.stop,
  save: starts.save,
  'load-snapshot': starts.loadSnapshot,
  certificates: starts.certificates,
  kubeconfig: starts.kubeconfig,
  start: starts.start,
  restart: starts.restart,
  'skip-lost': starts.skipLost,
  wait: starts.wait,
  objects: starts.objects,
  nodes: starts.nodes,
  'copy-volumes': starts.copyVolumes,
  'note-volumes': starts.noteVolumes,
  reserve: members.reserve,
  heal: members.heal,
  'add-learner': members.addLearner,
  promote: members.promote,
  'hand-over': members.handOver,
  remove: members.remove,
  'delete-old-data': members.deleteOldData,
  forget: members.forget,
  'continue-alone': members.continueAlone,
  'meet-machines': machines.waitForMajority,
  'ask-to-remove': machines.askToRemove,
  'change-machines': machines.changeMachines,
  'drop-machine': machines.dropMachine,
  'remove-nodes': machines.removeOrphanedNodes,
};

type Kinds = typeof kinds;

/** One action in a plan for a cluster. Steps are plain data, so that making a plan has no side effects. */
export type Step = { [K in keyof Kinds]: { readonly do: K } & Parameters<Kinds[K]['text']>[0] }[keyof Kinds];

export const kindOf = (step: Step): StepKind<Step> => kinds[step.do] as StepKind<Step>;

/** Returns the step as `--dry-run` prints it. */
export const stepText = (step: Step): string => kindOf(step).text(step);
