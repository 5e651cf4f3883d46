import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { readYamlFile } from '../../api/codec/yaml.ts';
import { admissionShape, manifestsShape, unknownFields } from '../../api/meta/configuration-shapes.ts';
import { isDns1123Subdomain } from '../../api/meta/names.ts';
import { decodeShape } from '../../base/json-shape.ts';
import {
  manifestPlugins,
  readAdmissionManifests,
  type AdmissionManifests,
  type ManifestPlugin,
} from '../../apiserver/admission/manifests/read-admission-manifests.ts';
import { readPodSecurityConfiguration } from '../../apiserver/admission/plugins/pod-security-configuration.ts';
import { chosenPlugins, pluginEntries, type PluginChoice } from '../../apiserver/admission/plugins.ts';
import type { ApiServerOptions } from '../../apiserver/server.ts';
import type { Log } from '../../base/log.ts';
import { isManifestName } from '../../api/codec/manifest-objects.ts';
import { yamlText } from '../../base/text/yaml-text.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import type { FlagValues } from '../flags/flags.ts';
import { ReloadedFile } from './reloaded-file.ts';
import { readPem } from '../flags/read-pem.ts';
import { fieldWarner, warnOfUnknownFields } from '../../apiserver/warn-of-unknown-fields.ts';

const fileFlag = 'admission-control-config-file';

function parsed(path: string): unknown {
  const text = readPem(fileFlag, path);
  return withErrorPrefix(`--${fileFlag}: ${path}`, () => readYamlFile(text));
}

type AdmissionOptions = NonNullable<ApiServerOptions['admission']>;

/** For each plugin that can load policies or webhooks from a folder: the `kind` of its configuration. */
const folderKinds: Readonly<Record<ManifestPlugin, string>> = {
  ValidatingAdmissionPolicy: 'ValidatingAdmissionPolicyConfiguration',
  MutatingAdmissionPolicy: 'MutatingAdmissionPolicyConfiguration',
  ValidatingAdmissionWebhook: 'WebhookAdmissionConfiguration',
  MutatingAdmissionWebhook: 'WebhookAdmissionConfiguration',
};
const isManifestPlugin = (name: unknown): name is ManifestPlugin => manifestPlugins.includes(name as ManifestPlugin);

const textsOf = (folder: string): string =>
  JSON.stringify(
    readdirSync(folder)
      .filter(isManifestName)
      .sort()
      .map((name) => join(folder, name))
      .filter((path) => statSync(path).isFile())
      .map((path) => ({ path, text: yamlText(readFileSync(path)) })),
  );

/** Reads a plugin's `staticManifestsDir`, and reads it again when a file there changes. */
function manifestsFrom(plugin: ManifestPlugin, given: unknown, log: Log): (() => AdmissionManifests) | undefined {
  const { kind, staticManifestsDir: path } = withErrorPrefix(`--${fileFlag}: ${plugin}`, () =>
    decodeShape(given, manifestsShape),
  );
  const wanted = folderKinds[plugin];
  if (kind !== wanted) throw new UserError(`--${fileFlag}: ${plugin}: a ${wanted} is expected`);
  const [unknown] = unknownFields(given, manifestsShape);
  if (unknown !== undefined) throw new UserError(`--${fileFlag}: ${plugin}: ${unknown} is not supported`);
  if (!path) return undefined;
  if (!isAbsolute(path)) throw new UserError(`--${fileFlag}: ${plugin}: staticManifestsDir must be an absolute path`);
  const folder = new ReloadedFile({
    flag: fileFlag,
    path,
    read: textsOf,
    parse: (text) => readAdmissionManifests(plugin, JSON.parse(text) as { path: string; text: string }[]),
    log,
  });
  return () => folder.value;
}

/** Reads an AdmissionConfiguration: the PodSecurity settings, and the folders with policy and webhook manifests. */
function configurationFrom(
  path: string,
  enabled: readonly string[],
  log: Log,
): Pick<AdmissionOptions, 'podSecurity' | 'manifests'> {
  const document = parsed(path);
  const { kind, plugins = [] } = withErrorPrefix(`--${fileFlag}: ${path}`, () => decodeShape(document, admissionShape));
  if (kind !== 'AdmissionConfiguration') {
    throw new UserError(`--${fileFlag}: ${path}: expected an AdmissionConfiguration`);
  }
  warnOfUnknownFields(fileFlag, document, admissionShape, log);
  let podSecurity: AdmissionOptions['podSecurity'];
  const manifests: { [plugin in ManifestPlugin]?: () => AdmissionManifests } = {};
  const warn = fieldWarner(fileFlag, log);
  for (const [i, { name, path: own, configuration }] of plugins.entries()) {
    if (name !== 'PodSecurity' && !isManifestPlugin(name)) {
      throw new UserError(`--${fileFlag}: Kuorum does not support configuring the plugin ${String(name)}`);
    }
    if (plugins.findIndex((each) => each.name === name) < i) {
      warn(`plugins[${i}]`, `only the first entry for ${name} applies`);
      continue;
    }
    if (!enabled.includes(name)) warn(`plugins[${i}]`, `the plugin ${name} is disabled`);
    if (own && configuration) warn(`plugins[${i}].path`, 'the inline configuration overrides it');
    const given = own && !configuration ? parsed(resolve(dirname(path), own)) : configuration;
    if (name !== 'PodSecurity') {
      const found = manifestsFrom(name, given, log);
      if (found !== undefined) manifests[name] = found;
      continue;
    }
    podSecurity = withErrorPrefix(`--${fileFlag}: ${path}`, () => readPodSecurityConfiguration(given));
    for (const list of ['namespaces', 'runtimeClasses'] as const) {
      for (const each of podSecurity.exemptions[list].filter((each) => isDns1123Subdomain(each).length > 0)) {
        warn(
          `plugins[${i}].configuration.exemptions.${list}`,
          `"${each}" is not a valid name, and patterns are not supported`,
        );
      }
    }
  }
  return { manifests, ...(podSecurity && { podSecurity }) };
}

/** `--admission-control` replaces the default set of plugins. The `--enable-…` and `--disable-…` flags modify it. */
function choiceFrom(values: FlagValues): Required<PluginChoice> {
  const enable = values.list('enable-admission-plugins');
  const disable = values.list('disable-admission-plugins');
  const alone = values.list('admission-control');
  if (alone.length === 0) return { enable, disable };
  if (enable.length + disable.length > 0) {
    throw new UserError(
      'admission-control and enable-admission-plugins/disable-admission-plugins flags are mutually exclusive',
    );
  }
  const others = pluginEntries.map(({ name }) => name).filter((name) => !alone.includes(name));
  return { enable: alone, disable: others };
}

/** Reads the admission settings. Throws a UserError that names the flag. */
export function admissionFrom(values: FlagValues, log: Log): ApiServerOptions['admission'] {
  const choice = choiceFrom(values);
  let enabled: readonly string[];
  try {
    enabled = chosenPlugins(choice).map(({ name }) => name);
  } catch (error) {
    throw new UserError(messageOf(error));
  }
  const path = values.optional(fileFlag);
  const configuration = path === undefined ? {} : configurationFrom(path, enabled, log);
  const tolerationSeconds = {
    notReady: values.number('default-not-ready-toleration-seconds'),
    unreachable: values.number('default-unreachable-toleration-seconds'),
  };
  return { ...choice, tolerationSeconds, ...configuration };
}
