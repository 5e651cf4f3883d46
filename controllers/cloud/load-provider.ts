import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { UserError } from '../../base/user-error.ts';
import { CheckedProvider } from './checked-provider.ts';
import { callProvider } from './provider-call.ts';
import type { CloudProvider, ProviderFactory } from './provider.ts';

/** The timeout for importing a provider's file, and for calling its default export. All controllers wait for both. */
const startMsMax = 60_000;

type ImportFile = (file: string) => Promise<{ default?: unknown }>;

/**
 * Returns the function that imports a provider's file. That function is in an unbundled module in `bin`, because the
 * bundler turns import() into require(). `../bin` finds it from both `bin` and `dist` (for worker threads).
 */
function importer(program = process.argv[1] ?? ''): ImportFile {
  const path = join(dirname(program), '..', 'bin', 'import-provider.cjs');
  if (existsSync(path)) return createRequire(path)(path) as ImportFile;
  return (file) => import(pathToFileURL(file).href) as ReturnType<ImportFile>;
}

const isProvider = (value: unknown): value is CloudProvider =>
  typeof value === 'object' && value !== null && typeof (value as { name?: unknown }).name === 'string';

/** In a module compiled to CommonJS, the default export is at `default.default`. */
const defaultOf = (module: { default?: unknown }): unknown =>
  (module.default as { default?: unknown } | undefined)?.default ?? module.default;

/** Loads a provider's file: its default export is the provider, or a function that makes it. Throws UserErrors. */
export async function loadProvider(file: string): Promise<ProviderFactory> {
  const load = async (): Promise<unknown> => defaultOf(await importer()(file));
  const exported = await callProvider(`cannot load the cloud provider ${file}`, startMsMax, load);
  const checked = (provider: unknown): CloudProvider => {
    if (isProvider(provider)) return new CheckedProvider(provider);
    const rule = 'its default export must be an object with a name, or a function that makes one';
    throw new UserError(`${file} exports no cloud provider: ${rule}`);
  };
  if (typeof exported !== 'function') {
    const provider = checked(exported);
    return () => provider;
  }
  const make = exported as ProviderFactory;
  return async (context) =>
    checked(await callProvider(`cloud provider ${file}: its default export`, startMsMax, async () => make(context)));
}
