import { defaultKeymap, history, historyKeymap, indentWithTab } from '@codemirror/commands';
import { yaml } from '@codemirror/lang-yaml';
import { HighlightStyle, indentOnInput, syntaxHighlighting } from '@codemirror/language';
import { highlightSelectionMatches, search, searchKeymap } from '@codemirror/search';
import { EditorView, highlightActiveLine, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { styleNonce } from './nonce.ts';

const colors = HighlightStyle.define([
  { tag: [tags.propertyName, tags.definition(tags.propertyName)], color: 'var(--tide)' },
  { tag: [tags.comment, tags.meta, tags.punctuation], color: 'var(--soft)' },
]);

/** Uses the page's colours, so the editor follows its light or dark theme. */
const theme = EditorView.theme({
  '&': { height: '100%', fontSize: '13px', backgroundColor: 'var(--paper)', color: 'var(--ink)' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { fontFamily: 'var(--mono)', lineHeight: '1.55' },
  '.cm-content': { caretColor: 'var(--ink)', padding: '12px 0' },
  '.cm-gutters': { backgroundColor: 'var(--paper)', color: 'var(--soft)', border: 'none', paddingLeft: '12px' },
  '.cm-activeLine, .cm-activeLineGutter': { backgroundColor: 'var(--hover)' },
  '.cm-selectionMatch, .cm-searchMatch': { backgroundColor: 'var(--wait-wash)' },
  '.cm-searchMatch-selected': { backgroundColor: 'var(--tide-wash)' },
  '.cm-panels': { backgroundColor: 'var(--rail)', color: 'var(--ink)', borderColor: 'var(--line)' },
  '.cm-textfield, .cm-button': {
    backgroundImage: 'none',
    backgroundColor: 'var(--paper)',
    color: 'var(--ink)',
    border: '1px solid var(--line)',
  },
});

/** Puts an editor for YAML into `parent`. Tab indents. Escape followed by Tab moves the focus out of the editor. */
export const yamlEditor = (
  parent: HTMLElement,
  text: string,
  label: string,
  onChange: (text: string) => void,
): EditorView =>
  new EditorView({
    parent,
    doc: text,
    extensions: [
      EditorView.cspNonce.of(styleNonce()),
      EditorView.contentAttributes.of({ 'aria-label': label, spellcheck: 'false' }),
      EditorView.updateListener.of(({ docChanged, state }) => docChanged && onChange(state.doc.toString())),
      lineNumbers(),
      highlightActiveLine(),
      highlightSelectionMatches(),
      history(),
      indentOnInput(),
      search({ top: true }),
      yaml(),
      syntaxHighlighting(colors),
      theme,
      keymap.of([...searchKeymap, ...historyKeymap, indentWithTab, ...defaultKeymap]),
    ],
  });
