import type { EditorView } from '@codemirror/view';
import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { ObjectView } from '../../model/object-view.ts';
import { Review } from '../parts/actions.tsx';
import { changeQuery } from '../route.ts';
import { yamlEditor } from '../yaml-editor.ts';

/** The edits that are neither applied nor cancelled, by object. They outlive the editor, but not a reload. */
const unapplied = new Map<string, { readonly original: string; readonly text: string }>();

/**
 * Edits an object as YAML. The API server checks the text, and says what it changes, before it is applied.
 * Without `view`, the object is gone or unreadable, and the user can only copy or discard an earlier edit.
 */
export function EditView({ id, view }: { id: string; view?: ObjectView }) {
  const box = useRef<HTMLDivElement>(null);
  const editor = useRef<EditorView>(undefined);
  const reviewed = useSignal<string | undefined>(undefined);
  const earlier = useRef(unapplied.get(id)).current;
  const original = useRef(earlier?.original ?? view?.yaml ?? '').current;
  const endReview = (): void => void (reviewed.value = undefined);
  const leave = (): void => {
    unapplied.delete(id);
    changeQuery({ tab: '' });
  };
  // create the editor only once, so that the user's text stays even if the object changes
  useEffect(() => {
    if (box.current === null) return undefined;
    const label = `YAML of ${view?.link?.name ?? id}. Press Escape and then Tab to leave`;
    editor.current = yamlEditor(box.current, earlier?.text ?? original, label, (text) => {
      if (text === original) unapplied.delete(id);
      else unapplied.set(id, { original, text });
      endReview();
    });
    editor.current.focus();
    return () => editor.current?.destroy();
  }, []);
  const review = (): void => {
    reviewed.value = editor.current?.state.doc.toString();
  };
  if (view === undefined && earlier === undefined) return null;
  return (
    <div class="edit">
      {reviewed.value === undefined || view === undefined ? (
        <p class="tools">
          <button type="button" class="action main" disabled={view === undefined} onClick={review}>
            Review the change
          </button>
          <button type="button" class="action" onClick={leave}>
            Cancel
          </button>
          {earlier && <span class="quiet">This is your unapplied edit. Cancel discards it.</span>}
        </p>
      ) : (
        <Review
          view={view}
          wish={{ type: 'edit', yaml: reviewed.value, original }}
          close={endReview}
          onApplied={leave}
        />
      )}
      <div class="text" ref={box} />
    </div>
  );
}
