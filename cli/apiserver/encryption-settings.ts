import { readYamlFile } from '../../api/codec/yaml.ts';
import { encryptionShape } from '../../api/meta/configuration-shapes.ts';
import { readEncryptionConfiguration } from '../../apiserver/storage/encryption/encryption-configuration.ts';
import type { ApiServerOptions } from '../../apiserver/server.ts';
import type { Log } from '../../base/log.ts';
import type { AdmitKeys } from '../../cluster/process.ts';
import type { FlagValues } from '../flags/flags.ts';
import { ReloadedFile } from './reloaded-file.ts';
import { fieldWarner, warnOfUnknownFields } from '../../apiserver/warn-of-unknown-fields.ts';

const flag = 'encryption-provider-config';

export function encryptionFrom(values: FlagValues, log: Log, admit?: AdmitKeys): ApiServerOptions['encryption'] {
  const path = values.optional(flag);
  if (path === undefined) return undefined;
  const file = new ReloadedFile({
    flag,
    path,
    parse: (text) => {
      const document = readYamlFile(text);
      const transformers = readEncryptionConfiguration(document, fieldWarner(flag, log));
      warnOfUnknownFields(flag, document, encryptionShape, log);
      return transformers;
    },
    log,
    admit,
    reloads: values.boolean(`${flag}-automatic-reload`),
  });
  return () => file.value;
}
