import { FitAddon } from '@xterm/addon-fit';
import { Terminal } from '@xterm/xterm';
import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { ContainerView } from '../../model/object-view.ts';
import { subscribe } from '../live.ts';
import { styleNonce } from '../nonce.ts';

/**
 * Adds the page's nonce to the style elements that xterm creates, because the content security policy would otherwise
 * block them.
 */
function giveNonceToStyles(): void {
  const nonce = styleNonce();
  const create = document.createElement.bind(document);
  document.createElement = (tag: string, options?: ElementCreationOptions) => {
    const element = create(tag, options);
    if (tag === 'style') element.nonce = nonce;
    return element;
  };
}
giveNonceToStyles();

const colorOf = (name: string): string => {
  const probe = document.createElement('i');
  probe.style.color = `var(${name})`;
  document.body.append(probe);
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
};

interface Props {
  readonly namespace: string;
  readonly pod: string;
  readonly containers: readonly ContainerView[];
}

/** A shell in a container. */
export function TerminalView({ namespace, pod, containers }: Props) {
  const box = useRef<HTMLDivElement>(null);
  const container = useSignal(containers.find(({ isInit }) => !isInit)?.name ?? '');
  const ended = useSignal<string | undefined>(undefined);
  useEffect(() => {
    const element = box.current;
    if (element === null) return undefined;
    ended.value = undefined;
    const terminal = new Terminal({
      fontFamily: getComputedStyle(element).fontFamily,
      fontSize: 13,
      cursorBlink: true,
      screenReaderMode: true,
      theme: {
        background: colorOf('--paper'),
        foreground: colorOf('--ink'),
        cursor: colorOf('--tide'),
        selectionBackground: colorOf('--tide-wash'),
      },
    });
    const fit = new FitAddon();
    terminal.loadAddon(fit);
    terminal.open(element);
    fit.fit();
    const request = () => ({ namespace, pod, container: container.value, columns: terminal.cols, rows: terminal.rows });
    const subscription = subscribe(
      'terminal',
      request(),
      (text) => terminal.write(text),
      ({ message }) => (ended.value = message),
      () => (ended.value = 'The shell has ended.'),
    );
    terminal.onData((typed) => subscription.more({ ...request(), typed }));
    const observer = new ResizeObserver(() => {
      fit.fit();
      subscription.more(request());
    });
    observer.observe(element);
    terminal.focus();
    return () => {
      observer.disconnect();
      subscription.end();
      terminal.dispose();
    };
  }, [namespace, pod, container.value]);
  return (
    <div class="terminal">
      <link rel="stylesheet" href="terminal.css" />
      {containers.length > 1 && (
        <label class="tools">
          Container
          <select value={container.value} onChange={({ currentTarget }) => (container.value = currentTarget.value)}>
            {containers.map(({ name }) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
      )}
      {ended.value !== undefined && (
        <p class="edge" role="status">
          {ended.value}
        </p>
      )}
      <div class="screen" ref={box} />
    </div>
  );
}
