import type { EditorView } from '@codemirror/view';
import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { ObjectView } from '../../model/object-view.ts';
import { Review } from '../parts/actions.tsx';
import { changeQuery } from '../route.ts';
import { yamlEditor } from '../yaml-editor.ts';

/** Edits an object as YAML. The API server checks the text, and says what it changes, before it is applied. */
export function EditView({ view }: { view: ObjectView }) {
  const box = useRef<HTMLDivElement>(null);
  const editor = useRef<EditorView>(undefined);
  const reviewed = useSignal<string | undefined>(undefined);
  const original = useRef(view.yaml).current;
  const endReview = (): void => void (reviewed.value = undefined);
  const leave = (): void => changeQuery({ tab: '' });
  // create the editor only once, so that the user's text stays even if the object changes
  useEffect(() => {
    if (box.current === null) return undefined;
    const label = `YAML of ${view.link?.name ?? ''}. Press Escape and then Tab to leave`;
    editor.current = yamlEditor(box.current, original, label, endReview);
    editor.current.focus();
    return () => editor.current?.destroy();
  }, []);
  const review = (): void => {
    reviewed.value = editor.current?.state.doc.toString();
  };
  return (
    <div class="edit">
      {reviewed.value === undefined ? (
        <p class="tools">
          <button type="button" class="action main" onClick={review}>
            Review the change
          </button>
          <button type="button" class="action" onClick={leave}>
            Cancel
          </button>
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
