import { UserError } from '../../base/user-error.ts';
import { isInFleet } from './fleet.ts';
import { runtimeOf } from './runtime/choose-runtime.ts';
import { plainName, releasedName } from '../state/layout/component-names.ts';
import { routerName, componentsOf, type Layout } from '../state/layout/layout.ts';
import { hasNodeNetwork } from '../state/layout/node-network.ts';

/** True if the cluster's pods need the router, which connects them with the API, DNS and outside networks. */
export const hasRouter = (layout: Layout): boolean =>
  hasNodeNetwork(layout) && layout.nodes.some((node) => runtimeOf(node)?.endpoint === 'oci');

/** Returns all components that `kuorum` commands can start, stop and signal. */
export const ownComponents = (layout: Layout): string[] => [
  ...componentsOf(layout),
  ...(hasRouter(layout) ? [routerName] : []),
];

/** Returns the internal name of the component `text`. If unknown, the error also lists `otherChoices`. */
export function knownComponent(layout: Layout, text: string, otherChoices: readonly string[] = []): string {
  const name = releasedName(text);
  const components = ownComponents(layout);
  if (components.includes(name) || isInFleet(layout, name)) return name;
  const choices = [...otherChoices, ...components.map(plainName)];
  throw new UserError(`unknown component "${text}". Choose one of ${choices.join(', ')}`);
}
