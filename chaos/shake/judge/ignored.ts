import { UserError } from '../../../base/user-error.ts';

/** A field to ignore when judging the cluster's state after a run. Without a path, the whole object is ignored. */
export interface Ignored {
  readonly id: RegExp;
  readonly path?: RegExp;
}

/** Returns the source of a regular expression in which `*` matches any text, and all else is literal. */
export const globPattern = (glob: string): string => glob.replace(/[^\w*]/g, '\\$&').replace(/\*+/g, '.*');

/** Reads lines such as `Database status.attempts` and `ConfigMap/cache-*`. `source` is the file name for errors. */
export function parseIgnored(lines: readonly string[], source: string): Ignored[] {
  return lines.flatMap((line, index) => {
    const [target = '', path, more] = line
      .replace(/(^|\s)#.*/, '')
      .trim()
      .split(/\s+/);
    if (target === '') return [];
    // a path without a kind applies to every kind
    if (path === undefined && /^\.?(spec|status|metadata|data)\./.test(target))
      return parseIgnored([`* ${target}`], source);
    const [, kind, name = '*'] = /^([\w*]+|[A-Z]\w*(?:\.[a-z\d-]+){2,})(?:\/(.+))?$/.exec(target) ?? [];
    if (kind === undefined || more !== undefined) {
      throw new UserError(`${source}:${index + 1}: write KIND[/NAME] [FIELD], such as "Database status.attempts"`);
    }
    const id = new RegExp(`^${globPattern(kind)}(\\.\\S+)? (.+/)?${globPattern(name)}$`, 'i');
    return [
      { id, ...(path !== undefined && { path: new RegExp(`^${globPattern(path.replace(/^\./, ''))}($|[.[])`) }) },
    ];
  });
}

export const isIgnored = (rules: readonly Ignored[], id: string, path?: string): boolean =>
  rules.some((rule) => rule.id.test(id) && (rule.path === undefined || (path !== undefined && rule.path.test(path))));
