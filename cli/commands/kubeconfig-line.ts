import { delimiter } from 'node:path';
import { shellQuote } from '../../base/text/shell-quote.ts';

/** Returns the shell command that makes kubectl use this file. KUBECONFIG is a list, so it cannot name every path. */
export const kubeconfigLine = (file: string): string =>
  file.includes(delimiter)
    ? `alias kubectl=${shellQuote(`kubectl --kubeconfig ${shellQuote(file)}`)}`
    : `export KUBECONFIG=${shellQuote(file)}`;
