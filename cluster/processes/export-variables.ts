/**
 * The OTEL_ variables that configure the export of logs. The balancer and the replicas must agree on them, so a running
 * cluster keeps those that it started with, even when a command in another shell restarts a component.
 */
import { join, resolve } from 'node:path';
import { maybeReadJson } from '../../base/files/read-json.ts';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import type { Layout } from '../state/layout/layout.ts';

export type ExportVariables = Readonly<Record<string, string | undefined>>;

const exportVariable = /^OTEL_(EXPORTER_OTLP_.+|LOGS_EXPORTER|SDK_DISABLED|RESOURCE_ATTRIBUTES)$/;
const fileOf = ({ runDir }: Layout): string => join(runDir, 'export-variables');

/** Returns the variables that are not empty. Paths become absolute, because later commands may run in other folders. */
export const exportVariablesIn = (environment: ExportVariables): ExportVariables =>
  Object.fromEntries(
    Object.entries(environment).flatMap(([name, value]) =>
      value && exportVariable.test(name) ? [[name, /_(CERTIFICATE|KEY)$/.test(name) ? resolve(value) : value]] : [],
    ),
  );

/** Only the owner can read the file, because OTEL_EXPORTER_OTLP_HEADERS may contain credentials. */
export const saveExportVariables = (layout: Layout): void =>
  writeWholeSync(fileOf(layout), JSON.stringify(exportVariablesIn(process.env)), { isDurable: false });

/** Undefined if an older version started the cluster. */
export const savedExportVariables = (layout: Layout): ExportVariables | undefined =>
  maybeReadJson(fileOf(layout)) as ExportVariables | undefined;

/** Returns the environment of this process, with the saved variables in place of its own. */
export function withSavedExportVariables(layout: Layout): ExportVariables {
  const saved = savedExportVariables(layout);
  if (saved === undefined) return process.env;
  return {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !exportVariable.test(name))),
    ...saved,
  };
}
