import type { Log } from '../../base/log.ts';
import { messageOf } from '../../client/api-errors.ts';
import { bestNode, feasibleNodes, totalScores, unschedulable } from './choose-node.ts';
import type { ChooseOptions, Chosen, Unschedulable } from './choose-node.ts';
import type { Extender } from './extender.ts';
import type { ClusterView, NodeInfo, PodInfo } from './framework.ts';
import { extenderName } from './known-refusals.ts';

/** Like `chooseNode`, but extenders also filter the nodes that pass the plugins, and add scores of their own. */
export async function chooseWithExtenders(
  pod: PodInfo,
  view: ClusterView,
  extenders: readonly Extender[],
  options: ChooseOptions,
  log: Log,
): Promise<Chosen | Unschedulable> {
  const found = feasibleNodes(pod, view, options);
  let { nodes } = found;
  for (const extender of extenders) {
    if (nodes.length === 0) break;
    try {
      const answer = await extender.filter(pod, nodes);
      if (answer.nodes.length < nodes.length) found.plugins.add(extenderName);
      for (const reason of Object.values(answer.failed))
        found.reasons.set(reason, (found.reasons.get(reason) ?? 0) + 1);
      nodes = answer.nodes;
    } catch (error) {
      if (!extender.settings.ignorable) throw error;
      log.warn(
        { extender: extender.settings.urlPrefix, error: messageOf(error) },
        'an extender failed; continuing without it',
      );
    }
  }
  const [first] = nodes;
  // If an extender has refused the nominated node, the other nodes have not been tried yet.
  if (first === undefined && found.nodes.some(({ name }) => name === options.nominated))
    return chooseWithExtenders(pod, view, extenders, { ...options, nominated: undefined }, log);
  if (first === undefined) return unschedulable(found, view.nodes.length);
  if (nodes.length === 1) return { node: first };
  const totals = totalScores(pod, view, nodes, options.scores);
  await Promise.all(extenders.map((extender) => addScores(extender, pod, nodes, totals, log)));
  return { node: bestNode(nodes, totals, options.random) };
}

/** Scales an extender's scores (0 to 10) to the range of the plugins' scores (0 to 100). */
const extenderScoreFactor = 10;

/** Adds an extender's scores to `totals`. If the extender fails, `totals` stays unchanged. */
async function addScores(
  extender: Extender,
  pod: PodInfo,
  nodes: readonly NodeInfo[],
  totals: number[],
  log: Log,
): Promise<void> {
  try {
    const scores = await extender.prioritize(pod, nodes);
    nodes.forEach(({ name }, i) => (totals[i] = (totals[i] ?? 0) + (scores.get(name) ?? 0) * extenderScoreFactor));
  } catch (error) {
    log.debug({ extender: extender.settings.urlPrefix, error: messageOf(error) }, 'an extender gave no scores');
  }
}
