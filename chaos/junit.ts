/** Helpers for the JUnit XML reports of `kuorum chaos` and `kuorum shake`. */
import { escapeText } from '../base/text/html-page.ts';

/** Escapes text for XML. Control characters become `?`, because XML cannot represent them. */
export const xml = (text: string): string => escapeText(text).replace(/[^\P{Cc}\n\t]/gu, '?');

/** Returns the XML of one suite. `counts` is a string of its attributes, and `lines` are its child elements. */
export const junitFile = (name: string, counts: string, lines: readonly string[], output: string): string =>
  [
    '<?xml version="1.0" encoding="UTF-8"?>',
    '<testsuites>',
    `  <testsuite name="${name}" ${counts}>`,
    ...lines,
    `    <system-out>${xml(output)}</system-out>`,
    '  </testsuite>',
    '</testsuites>',
    '',
  ].join('\n');
