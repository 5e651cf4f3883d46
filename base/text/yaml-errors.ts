import type { CST, Composer, Document } from 'yaml';

/** The private members of a Composer that collect errors. The `yaml` package has no option to limit the error count. */
interface Collector {
  readonly errors: readonly unknown[];
  onError(source: unknown, code: string, message: string, isWarning?: boolean): void;
}

/**
 * Builds YAML documents from tokens, and records only the first error of each. A non-YAML file can have one error per
 * character, and creating so many errors takes minutes. Callers must stop at the first document with an error.
 */
export function* withFirstErrors(
  composer: Composer,
  tokens: Iterable<CST.Token>,
  endOffset: number,
): Generator<Document.Parsed, void> {
  const collector = composer as unknown as Collector;
  const report = collector.onError.bind(collector);
  collector.onError = (source, code, message, isWarning) => {
    if (isWarning !== true && collector.errors.length === 0) report(source, code, message);
  };
  for (const token of tokens) {
    yield* composer.next(token);
    if (token.type === 'error') break;
  }
  yield* composer.end(true, endOffset);
}
