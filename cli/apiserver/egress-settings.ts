import { readFileSync } from 'node:fs';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import { readYamlFile } from '../../api/codec/yaml.ts';
import { readEgressConfiguration } from '../../apiserver/egress/egress-configuration.ts';
import { Egress } from '../../apiserver/egress/egress.ts';
import { yamlText } from '../../base/text/yaml-text.ts';
import { messageOf } from '../../base/user-error.ts';
import type { FlagValues } from '../flags/flags.ts';

const flag = 'egress-selector-config-file';

function textAt(path: string): string {
  try {
    return yamlText(readFileSync(path));
  } catch (error) {
    const isAbsent = (error as NodeJS.ErrnoException).code === 'ENOENT';
    const why = isAbsent ? `open ${path}: no such file or directory` : messageOf(error);
    throw new Error(
      `failed to read egress selector config: unable to read egress selector configuration from ${JSON.stringify(path)} [${why}]`,
      { cause: error },
    );
  }
}

/** Returns the egress configuration of a standalone API server. */
export function egressFrom(values: FlagValues): Egress {
  const path = values.optional(flag);
  if (path === undefined) return new Egress();
  return withErrorPrefix(`--${flag}`, () => new Egress(readEgressConfiguration(readYamlFile(textAt(path)))));
}
