import { guess } from '../causes/cause.ts';
import { wordsOf } from '../causes/spec-references.ts';
import { logContains, missingProgram, variablesOf, type Mistake, type Suspect } from './suspect.ts';

export const shell = /(^|\/)(ba|a|da|z|k)?sh$/;
const withShell = 'command: ["sh", "-c", "THE WHOLE LINE"]';

/** Checks whether the failing container (`suspect`) has its command line wrongly split into `command` and `args`. */
export function splitMistakes(suspect: Suspect): Mistake[] {
  const { container, path } = suspect;
  const words = wordsOf(container);
  const [program = '', flag = '', script = '', next] = words;
  const field = `${path}.${container.args?.length ? 'args' : 'command'}`;
  if (container.command?.[0]?.startsWith('-')) {
    const why = `The command field replaces the image's ENTRYPOINT, so ${program} is run as a program.`;
    return [{ why, advice: 'Move the options to args.', field: `${path}.command` }];
  }
  if (!container.command?.length && /^-|\s/.test(program) && missingProgram(suspect) === program) {
    const why = `The args field replaces the image's CMD. The image has no ENTRYPOINT, so "${program}" is run as a program.`;
    return [
      {
        why,
        advice: `Name the program in command, and make each argument an item of its own, or use ${withShell}.`,
        field,
      },
    ];
  }
  const pasted = words.find((word) => /^[–—“‘]\S/.test(word));
  if (pasted !== undefined)
    return [
      {
        why: `${pasted} begins with a typographic dash or quote.`,
        advice: guess('Retype it with a plain ASCII dash (-) or quote (").'),
        field,
      },
    ];
  if (
    /\s/.test(program) &&
    logContains(suspect, /executable file.*not found|no such file/i) &&
    container.command?.length
  ) {
    const advice = `Make each argument an item of its own, or use ${withShell}.`;
    return [
      { why: 'The first item of command holds the program and its arguments.', advice, field: `${path}.command` },
    ];
  }
  if (shell.test(program)) {
    if (/^-\w*c$/.test(flag) && /^[\w./-]+$/.test(script) && next !== undefined) {
      const why = `The shell runs only the item after ${flag}, which is "${script}". It does not run the later items.`;
      return [{ why, advice: guess(`Put the whole line into one item: ${withShell}.`), field }];
    }
    if (!/^[^-].*\s/.test(flag) || !logContains(suspect, /can(no|')t open|no such file/i)) return [];
    return [{ why: 'The shell reads the command line as a file name.', advice: `Add -c: ${withShell}.`, field }];
  }
  const joined = words.find((word) => /^--?[\w.-]+ \S/.test(word) && logContains(suspect, word.replace(/^-+/, '')));
  if (joined !== undefined) {
    const why = `"${joined}" is one item, so the program gets it as one argument.`;
    return [{ why, advice: 'Make the option and its value two items, or join them with =.', field }];
  }
  const operator = words.find((word) => /^(\|\|?|&&|2?>>?|2>&1|<)$/.test(word));
  if (operator === undefined || words.some((word) => shell.test(word))) return [];
  const why = `No shell reads the command, so the program gets ${operator} as an argument.`;
  return [{ why, advice: guess(`Use ${withShell}.`), field }];
}

/** Returns a mistake for each reference, such as `$(NAME)` or `$NAME`, that reaches the program unexpanded. */
export function referenceMistakes(suspect: Suspect): Mistake[] {
  const { container, path } = suspect;
  const variables = variablesOf(suspect);
  const words = wordsOf(container);
  const field = `${path}.${container.args?.length ? 'args' : 'command'}`;
  const hasShell = words.some((word) => shell.test(word));
  const texts = [
    ...variables.filter(({ from }) => !from).map((each) => ({ ...each, at: variables.indexOf(each) })),
    ...words.map((value) => ({ name: '', value, field, at: variables.length })),
  ];
  return texts.flatMap(({ name: holder, value = '', field, at }) =>
    [...value.matchAll(/(?<!\$)\$(?:\((\w+)\)|\{(\w+)\}|([A-Z_][A-Z\d_]*)\b)/g)].flatMap(
      ([text, own, ...others]): Mistake | [] => {
        const name = own ?? others.find(Boolean) ?? '';
        const index = variables.findIndex((each) => each.name === name);
        const place = holder === '' ? 'the command' : `the variable ${holder}`;
        const isShown = logContains(suspect, text);
        // the advice is only a guess unless the log shows the reference, because the program may fail for another
        // reason
        const advised = (advice: string): string => (isShown ? advice : guess(advice));
        if (name === holder && index === at) {
          const why = `The variable ${name} refers to itself, but ${text} does not expand to the value from the image.`;
          return { why, advice: advised('Write out the full value, without the reference.'), field };
        }
        if (own === undefined) {
          const isPlain = holder !== '' || (!hasShell && !/\s/.test(value));
          // ignore references inside a script: its shell expands them itself, and the log may just quote the script
          if (!isPlain || !(isShown || index >= 0)) return [];
          const define = index >= 0 && index < at ? '' : `, and define ${name} ${holder ? 'above it ' : ''}in env`;
          const advice = advised(`Write $(${name})${define}.`);
          return { why: `${text} in ${place} is not replaced, because no shell reads it.`, advice, field };
        }
        if (index >= at) {
          const why = `${text} in ${place} is not replaced, because ${name} is not defined before it.`;
          return { why, advice: advised(`Move ${name} above ${holder} in env.`), field };
        }
        if (index >= 0 || !(isShown || (name === name.toUpperCase() && logContains(suspect, `${name}: `)))) return [];
        const why = `${text} in ${place} is not replaced, because the pod defines no variable ${name}.`;
        return {
          why,
          advice: `Define ${name} in env or envFrom, or correct its name. Variables set by the image are not expanded.`,
          field,
        };
      },
    ),
  );
}

/** Returns mistakes that make a container exit with code 0 although it should keep running. */
export function endMistakes({ pod, container, path }: Suspect): Mistake[] {
  const status = pod.status?.containerStatuses?.find(({ name }) => name === container.name);
  if ((status?.state?.terminated ?? status?.lastState?.terminated)?.exitCode !== 0) return [];
  const line = wordsOf(container).join(' ').trim();
  const field = `${path}.command`;
  if (shell.test(line))
    return [{ why: 'A shell without input ends at once.', advice: 'Run a server, or `sleep infinity`.', field }];
  const isDetached = /[^&]&$|--daemon(ize)?\b|\bservice \S+ start$/.test(line) || /(^|[ /])nginx$/.test(line);
  if (!isDetached) return [];
  const why = 'The command starts the program in the background, so the container ends as soon as the command returns.';
  return [{ why, advice: guess('Run the program in the foreground.'), field }];
}
