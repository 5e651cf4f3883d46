import type { Command } from 'commander';
import { plainName } from '../../cluster/files.ts';

/** Each script asks `kuorum __complete WORDS…` for the words that can follow, and offers files if there are none. */
export const completionScripts: Readonly<Record<string, string>> = {
  bash: `_kuorum() {
  local IFS=$'\\n'
  COMPREPLY=($(kuorum __complete "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
}
complete -o default -F _kuorum kuorum`,
  zsh: `#compdef kuorum
_kuorum() {
  local -a found
  found=(\${(f)"$(kuorum __complete "\${(@)words[2,CURRENT]}" 2>/dev/null)"})
  if (( $#found )); then compadd -a found; else _files; fi
}
if [ "$funcstack[1]" = _kuorum ]; then _kuorum "$@"; else compdef _kuorum kuorum; fi`,
  fish: `function __kuorum
  set -l word (commandline -ct)
  set -l found (kuorum __complete (commandline -opc)[2..-1] "$word" 2>/dev/null)
  if set -q found[1]; printf '%s\\n' $found; else; __fish_complete_path "$word"; end
end
complete -c kuorum -f -a '(__kuorum)'`,
};

const valuesOfFlag: Readonly<Record<string, readonly string[]>> = {
  '--runtime': ['auto', 'oci', 'simulated'],
  '--replicas': ['1', '3', '5', '7'],
  '--output': ['json'],
};

function candidates(command: Command, before: string, word: string, components: () => string[]): readonly string[] {
  const help = command.createHelp();
  const flag = command.options.find(({ long, short }) => before === long || before === short);
  if (flag?.required) return flag.argChoices ?? valuesOfFlag[flag.long ?? ''] ?? [];
  if (word.startsWith('-')) return help.visibleOptions(command).flatMap(({ long }) => long ?? []);
  if (command.commands.length > 0) return help.visibleCommands(command).map((inner) => inner.name());
  const [argument] = command.registeredArguments;
  if (argument?.name() === 'component') return ['leader', ...components().map(plainName)];
  if (argument?.name() === 'replica') return components().filter((name) => name.startsWith('replica-'));
  return command.name() === 'logs' ? components() : (argument?.argChoices ?? []);
}

/** Returns the completions of the last word. `components` lists the components of the user's cluster. */
export function complete(program: Command, words: readonly string[], components: () => string[]): string[] {
  const [word = '', before = ''] = words.toReversed();
  const command = words
    .slice(0, -1)
    .reduce((outer, name) => outer.commands.find((inner) => inner.name() === name) ?? outer, program);
  return candidates(command, before, word, components).filter((each) => each.startsWith(word));
}
