import { isSearching } from './searching.ts';
import { go, href } from './route.ts';

const shortcuts: Readonly<Record<string, readonly string[]>> = {
  w: [],
  c: ['changes'],
  r: ['replicas'],
  p: ['list', 'pods'],
  d: ['list', 'deployments.apps'],
  s: ['list', 'services'],
  n: ['list', 'nodes'],
};

const isTyping = ({ target }: KeyboardEvent): boolean =>
  target instanceof HTMLElement && target.closest('input, textarea, select, .xterm, [contenteditable]') !== null;

/** Ctrl-K searches, `/` filters, and `g` followed by a letter goes to a view. */
export function listenToKeys(): void {
  let isGoing = false;
  addEventListener('keydown', (event) => {
    if (event.key.toLowerCase() === 'k' && (event.ctrlKey || event.metaKey)) {
      event.preventDefault();
      isSearching.value = !isSearching.value;
      return;
    }
    if (isTyping(event) || event.ctrlKey || event.metaKey || event.altKey) return;
    const viewPath = isGoing ? shortcuts[event.key] : undefined;
    isGoing = event.key === 'g';
    if (viewPath !== undefined) go(href(viewPath));
    else if (event.key === '/') {
      const filter = document.getElementById('filter');
      if (filter === null) isSearching.value = true;
      else filter.focus();
      event.preventDefault();
    }
  });
}
