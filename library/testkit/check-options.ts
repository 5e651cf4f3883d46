import { didYouMean } from '../../base/text/suggest.ts';

/** Emits a Node.js warning, which the user's test can also observe with `process.on('warning')`. */
export const warn = (text: string): void => process.emitWarning(text, 'KuorumWarning');

/** Warns about each unknown option of `call`, because in plain JavaScript no compiler catches a misspelled option. */
export function checkOptions(call: string, options: unknown, known: readonly string[]): void {
  if (typeof options !== 'object' || options === null) {
    return warn(`${call}() expects options such as { ${known[0]}: … }, not ${JSON.stringify(options)}`);
  }
  for (const name of Object.keys(options).filter((each) => !known.includes(each))) {
    warn(`${call}() has no option "${name}"${didYouMean(name, known) || `, only ${known.join(', ')}`}`);
  }
}
