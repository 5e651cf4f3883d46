import { goBoolean } from '../../base/text/go-flag-values.ts';
import { UserError } from '../../base/user-error.ts';
import { served } from './registry.ts';

/** As in Kubernetes, `api/legacy` is accepted and has no effect. */
const groupKeys: ReadonlySet<string> = new Set(['api/all', 'api/ga', 'api/beta', 'api/alpha', 'api/legacy']);

/** Parses `--runtime-config` entries such as `api/beta=true` or `apps/v1`. Error messages match Kubernetes. */
export function readRuntimeConfig(parts: readonly string[]): Map<string, boolean> {
  const settings = new Map<string, boolean>();
  for (const part of parts) {
    const [name = '', value = 'true'] = part.split(/=(.*)/s).map((each) => each.trim());
    const key = name === 'api/v1' ? 'v1' : name;
    const isOn = goBoolean(value || 'true');
    if (isOn === undefined || (groupKeys.has(key) && value !== String(isOn)))
      throw new UserError(`runtime-config invalid value ${part}`);
    const [group = '', version] = key.split('/');
    const isCore = version === undefined || group === 'v1';
    const isKnown = served.some((info) =>
      isCore ? info.group === '' && info.version === group : info.group === group,
    );
    if (!groupKeys.has(key) && !isKnown) throw new UserError(`unknown api groups ${isCore ? key : group}`);
    settings.set(key, isOn);
  }
  return settings;
}
