/** Checks the style rules that the linter does not cover. Run: npm run ok tidy */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { functionLengths } from './function-lengths.ts';
import { generatedFiles } from './kind-index.ts';
import { loosePatterns } from './loose-patterns.ts';
import { wallClockProblem } from './wall-clock-uses.ts';

const functionLinesMax = 70;
const fileLinesMax = 400;

interface Rule {
  readonly pattern: RegExp;
  readonly what: string;
  readonly except: (file: string) => boolean;
}

const isTest = (file: string): boolean => file.endsWith('.test.ts') || /(^|\/)testing\//.test(file);
const outsideProduct = (file: string): boolean =>
  isTest(file) || /^(base|tools|bench|e2e|sim|check|chaos)\//.test(file);
const isShipped = (file: string): boolean => !isTest(file) && !/^(tools|e2e|sim|bench\/compare)\//.test(file);
/** The only browser file that may read the clock, like base/clock.ts for Node.js. */
const browserClock = 'dashboard/page/now.ts';

/** These files may open connections, because they check the destination with `Egress` first. */
const dialsThroughEgress: ReadonlySet<string> = new Set([
  'apiserver/egress/webhook-client.ts',
  'apiserver/egress/egress.ts',
  'apiserver/egress/http-agent.ts',
  'apiserver/egress/undici-agent.ts',
]);

const rules: readonly Rule[] = [
  {
    pattern: /\bDate\.now\(|\bnew Date\(\)/,
    what: 'reads the clock outside base/',
    except: (file) => outsideProduct(file) || file === browserClock,
  },
  {
    pattern: /\bAbortSignal\.timeout\(/,
    what: 'if the event loop stalls, this timeout may fire although the response has arrived; use timeoutSignal',
    except: (file) => outsideProduct(file) || file.startsWith('library/testkit/'),
  },
  {
    pattern: /\bAbortSignal\.any\(/,
    what: 'each call leaks a reference on a long-lived signal; use linkedAbort',
    except: (file) => !isShipped(file),
  },
  {
    pattern: /\b(readFile|readdir)\(.*\)\.catch\(\(\) => (''|\[\]|undefined)\)/,
    what: 'takes a lack of file descriptors for a missing file; use base/system/read-or-empty.ts',
    except: (file) => !isShipped(file),
  },
  {
    pattern: /\.localeCompare\([^(),]*\)/,
    what: "the order depends on the machine's locale; pass 'en'",
    except: outsideProduct,
  },
  {
    pattern: /\[[^,[\]]+, [^,.[\]]+\] = \S+\.split\('='\)/,
    what: 'drops the text after a second "="; split at /=(.*)/s',
    except: outsideProduct,
  },
  {
    pattern: /\+(= | )(String\(chunk\)|(chunk|text)\.toString\(\))|\$\{chunk\.toString\(\)\}/,
    what: 'breaks a character that spans two chunks; use setEncoding, or decode all chunks at once',
    except: outsideProduct,
  },
  { pattern: /\bMath\.random\(/, what: 'uses random numbers outside base/', except: outsideProduct },
  { pattern: /\b(TODO|FIXME|XXX)\b/, what: 'a mark of unfinished work', except: (file) => file.startsWith('tools/') },
  {
    pattern: /\bas any\b(?! [a-z])|@ts-ignore|@ts-nocheck/,
    what: 'switches the type checker off',
    except: (file) => file.startsWith('tools/'),
  },
  {
    pattern: /(?<!\.)\b(dialUpgrade|httpsRequest|httpRequest|new (UndiciAgent|Agent))\(/,
    what: 'bypasses apiserver/egress, which blocks forbidden addresses',
    except: (file) => isTest(file) || !file.startsWith('apiserver/') || dialsThroughEgress.has(file),
  },
  {
    pattern: /\b(const|let) \[[^=]*\] = \[(?!\.\.\.)(?!.*\]\.\w+\().*\];/,
    what: 'destructures an array literal, which is hard to read; write one declaration per line',
    except: () => false,
  },
  {
    pattern: /(^ *|[({;] ?|\) |else |=> )\[(?!(\S+), (\S+)\] = \[\3!?, \2!?\])[^=:]*\] = \[/,
    what: 'assigns several variables at once; write one assignment per line, except for a plain swap',
    except: () => false,
  },
  {
    // the pattern skips comment lines whose text is indented, because those are diagrams
    pattern: /^(?=.{121}) *(\/\/|\/?\*+) \S/u,
    what: 'a comment is wider than 120 columns',
    except: () => false,
  },
  {
    pattern: /\bt\.only\(|\.only\(/,
    what: '.only() skips the other tests',
    except: (file) => file.startsWith('tools/'),
  },
  {
    pattern: /\b(t|test)\.(same|notSame)\(/,
    what: "treats '1' and 1 as equal; use strictSame or strictNotSame",
    except: () => false,
  },
];
const grabBag = /(^|\/)(utils?|helpers?|misc|common|stuff)(\.|\/)|\d+\.test\.ts$/;

const files = execFileSync(
  'git',
  ['ls-files', '--cached', '--others', '--exclude-standard', '*.ts', '*.tsx', '*.mjs'],
  {
    encoding: 'utf8',
  },
)
  .split('\n')
  .filter((file) => file !== '' && existsSync(file) && !file.includes('generated') && !file.startsWith('api/types/'));

/** Returns the numbers of the import lines that would fit into an earlier import of the same module. */
function mergeableImports(lines: readonly string[]): number[] {
  const earlier = new Map<string, string[]>();
  return lines.flatMap((line, i) => {
    const [, type = '', list = '', from] = /^import (type )?\{ (.*) \} from ('.*');$/.exec(line) ?? [];
    if (from === undefined) return [];
    const before = earlier.get(from) ?? [];
    const names = [...before, ...list.split(', ').map((name) => type + name)];
    earlier.set(from, names);
    return before.length > 0 && `import { ${names.join(', ')} } from ${from};`.length <= 120 ? [i + 1] : [];
  });
}

const problems: string[] = [];
for (const file of files) {
  const text = readFileSync(file, 'utf8');
  const lines = text.split('\n');
  if (grabBag.test(file)) problems.push(`${file}: the file name is too generic; name it after its content`);
  if (lines.length > fileLinesMax && !isTest(file))
    problems.push(`${file}: ${lines.length} lines, more than ${fileLinesMax}`);
  for (const rule of rules) {
    if (rule.except(file)) continue;
    lines.forEach((line, i) => {
      if (rule.pattern.test(line)) problems.push(`${file}:${i + 1}: ${rule.what}`);
    });
  }
  for (const line of file.endsWith('.mjs') ? [] : mergeableImports(lines))
    problems.push(`${file}:${line}: imports a module again; write one import, with \`type\` before each type`);
  for (const [i, line] of isShipped(file) ? lines.entries() : []) {
    const problem = wallClockProblem(file, line);
    if (problem !== undefined) problems.push(`${file}:${i + 1}: ${problem}`);
  }
  for (const line of file.startsWith('tools/') ? [] : loosePatterns(text))
    problems.push(
      `${file}:${line}: this pattern accepts too much; use strictSame or hasStrict, or write /^Name$/ for 'Name', { length: 0 } for [], and Object for {}`,
    );
  if (isTest(file) || !/\.tsx?$/.test(file)) continue;
  for (const { name, line, length } of functionLengths(text)) {
    if (length > functionLinesMax) {
      problems.push(`${file}:${line}: ${name} has ${length} lines, more than ${functionLinesMax}`);
    }
  }
}
for (const [path, text] of generatedFiles()) {
  if (!existsSync(path) || readFileSync(path, 'utf8') !== text)
    problems.push(`${path}: is out of date; run: npm run kinds`);
}
for (const problem of problems) console.error(problem);
console.log(`tidy: ${files.length} files, ${problems.length} problems`);
process.exitCode = problems.length > 0 ? 1 : 0;
