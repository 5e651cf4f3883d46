import { UserError } from '../../base/user-error.ts';
import { goBoolean } from '../../base/text/go-flag-values.ts';
import type { Notice } from '../flags/foreign-flag.ts';
import { featureGates } from './foreign-flags.ts';

/** Reads `A=true,B=false`. Throws a UserError for an unknown gate, or a value that Kuorum does not support. */
export function readFeatureGates(text: string, notices: Notice[] = []): Map<string, boolean> {
  const gates = new Map<string, boolean>();
  for (const part of text.split(',').filter((each) => each.trim() !== '')) {
    const [name = '', value = ''] = part.split(/=(.*)/s).map((each) => each.trim());
    const known = Object.hasOwn(featureGates, name) ? featureGates[name] : undefined;
    if (known === undefined) throw new UserError(`--feature-gates: unrecognized feature gate: ${name}`);
    const on = goBoolean(value);
    if (on === undefined) {
      throw new UserError(`--feature-gates: invalid value of ${name}=${value}: true or false is expected`);
    }
    if (known.only !== undefined && known.only !== on) {
      throw new UserError(`--feature-gates: ${name}=${value} is not supported by Kuorum: ${known.why}`);
    }
    if (known.only === undefined && known.why !== '') {
      notices.push({ level: 'info', fields: { gate: name }, text: `feature gate ${name} has no effect: ${known.why}` });
    }
    gates.set(name, on);
  }
  return gates;
}
