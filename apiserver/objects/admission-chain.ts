import { newTimeout, qualified } from '../../api/meta/status.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import { groupResourceOf } from '../registry/resource-names.ts';
import type { AdmissionPlugin, AdmissionRequest } from './admission-plugin.ts';
import { Reinvocation } from './reinvocation.ts';

interface Phases {
  readonly mutating: readonly AdmissionPlugin[];
  readonly validating: readonly AdmissionPlugin[];
}

const sees = ({ seesConnections }: AdmissionPlugin, { operation }: AdmissionRequest): boolean =>
  operation !== 'CONNECT' || seesConnections === true;

export class AdmissionChain {
  readonly #plugins: readonly AdmissionPlugin[];
  /** caches the plugins that apply to each resource, so that a write does not loop over all plugins */
  readonly #phases = new WeakMap<ResourceEntry, Phases>();

  constructor(plugins: readonly AdmissionPlugin[]) {
    this.#plugins = plugins;
  }

  async mutate(request: AdmissionRequest): Promise<void> {
    const reinvocation = new Reinvocation();
    const own = { ...request, reinvocation };
    const { mutating } = this.#phasesOf(request.entry);
    do for (const plugin of mutating) if (sees(plugin, request)) await plugin.mutate?.(own);
    while (reinvocation.beginsAgain());
  }

  async validate(request: AdmissionRequest): Promise<void> {
    for (const plugin of this.#phasesOf(request.entry).validating) {
      if (sees(plugin, request)) await plugin.validate?.(request);
      // a slow webhook must not make a write take effect long after its 504
      if (request.hasTimedOut?.()) throw newTimeout('admission did not complete within the allotted timeout');
    }
  }

  #phasesOf(entry: ResourceEntry): Phases {
    const known = this.#phases.get(entry);
    if (known !== undefined) return known;
    const name = qualified(groupResourceOf(entry));
    const applicable = this.#plugins.filter(({ resources }) => resources === undefined || resources.includes(name));
    const made = {
      mutating: applicable.filter((plugin) => 'mutate' in plugin),
      validating: applicable.filter((plugin) => 'validate' in plugin),
    };
    this.#phases.set(entry, made);
    return made;
  }
}

export const noAdmission = new AdmissionChain([]);
