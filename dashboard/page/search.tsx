import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { Found } from '../model/search.ts';
import { kindNamed, kinds, plural } from './kinds.ts';
import { ask } from './live.ts';
import { Mark } from './parts/mark.tsx';
import { go, href, objectHref } from './route.ts';
import { isSearching } from './searching.ts';

interface Choice {
  readonly id: string;
  readonly title: string;
  readonly hint: string;
  readonly address: string;
  readonly found?: Found;
}

const kindsMax = 5;
const pauseMs = 60;

const kindChoices = (text: string): Choice[] =>
  kinds.value
    .filter(({ kind, resource }) => text !== '' && (kind.toLowerCase().startsWith(text) || resource.startsWith(text)))
    .slice(0, kindsMax)
    .map((kind) => ({ id: kind.id, title: plural(kind), hint: 'all of them', address: href(['list', kind.id]) }));

const choiceOf = (found: Found): Choice => {
  const { kind, namespace, name, uid } = found.link;
  const hint = `${kindNamed(kind)?.kind ?? kind}${namespace === '' ? '' : ` in ${namespace}`}`;
  return { id: uid, title: name, hint, address: objectHref(kind, namespace, name), found };
};

/** Looks through the names of all objects. It opens with Ctrl-K. */
export function SearchDialog() {
  const dialog = useRef<HTMLDialogElement>(null);
  const text = useSignal('');
  const found = useSignal<readonly Found[]>([]);
  const at = useSignal(0);
  useEffect(() => {
    dialog.current?.showModal();
  }, []);
  const find = async (words: string): Promise<void> => {
    found.value = await ask('search', words);
    at.value = 0;
  };
  useEffect(() => {
    const timer = setTimeout(() => {
      void find(text.value);
    }, pauseMs);
    return () => clearTimeout(timer);
  }, [text.value]);
  const choices = [...kindChoices(text.value.trim().toLowerCase()), ...found.value.map(choiceOf)];
  const close = (): void => {
    isSearching.value = false;
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step !== undefined) at.value = (at.value + step + choices.length) % Math.max(1, choices.length);
    else if (event.key === 'Enter') {
      const address = choices[at.value]?.address;
      if (address === undefined) return;
      go(address);
      close();
    } else return;
    event.preventDefault();
    document.getElementById(`choice-${at.value}`)?.scrollIntoView({ block: 'nearest' });
  };
  return (
    <dialog
      ref={dialog}
      class="search"
      aria-label="Search"
      onClose={close}
      onClick={(event) => event.target === dialog.current && close()}
    >
      <input
        type="text"
        role="combobox"
        aria-expanded={choices.length > 0}
        aria-controls="choices"
        aria-activedescendant={choices.length > 0 ? `choice-${at.value}` : undefined}
        aria-label="Name, kind or namespace"
        placeholder="Name, kind or namespace"
        value={text}
        onInput={({ currentTarget }) => (text.value = currentTarget.value)}
        onKeyDown={onKeyDown}
      />
      <ul id="choices" role="listbox" aria-label="Found">
        {choices.map(({ id, title, hint, address, found: object }, i) => (
          <li key={id} id={`choice-${i}`} role="option" aria-selected={i === at.value}>
            <a href={address} tabIndex={-1} onClick={close}>
              <Mark level={object?.brief.level ?? 'good'} state={object?.brief.text} />
              <b>{title}</b>
              <span>{hint}</span>
            </a>
          </li>
        ))}
      </ul>
      {text.value !== '' && choices.length === 0 && <p class="quiet">Nothing has this name</p>}
    </dialog>
  );
}
