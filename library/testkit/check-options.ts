import { didYouMean } from '../../base/text/suggest.ts';

/** Prints a warning of Node.js in the test's process, where `process.on('warning')` receives it too. */
export const warn = (text: string): void => process.emitWarning(text, 'KuorumWarning');

/** Warns of each option that `call` does not know, because JavaScript has no compiler that does. */
export function checkOptions(call: string, options: unknown, known: readonly string[]): void {
  if (typeof options !== 'object' || options === null) {
    return warn(`${call}() expects options such as { ${known[0]}: … }, not ${JSON.stringify(options)}`);
  }
  for (const name of Object.keys(options).filter((each) => !known.includes(each))) {
    warn(`${call}() has no option "${name}"${didYouMean(name, known) || `, only ${known.join(', ')}`}`);
  }
}
