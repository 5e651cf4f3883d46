import type { Backend } from './backend.ts';

/** The unanswered pings (about 1.2 s) after which waiting clients of a paused API server are cut off. */
const silencesBeforeCut = 3;
/** After about 30 s, client-go itself also gives a silent connection up. */
const silencesBeforeAllAreCut = 75;

interface Releasable {
  readonly isWaiting: boolean;
  readonly isMovable: boolean;
}

/**
 * Chooses the connections that leave a silent API server. Those without an answer yet move to another one. The others
 * stay while its process runs, because it is only busy. A paused process may never continue, so its waiting clients are
 * cut off and can connect to another server. Quiet ones, such as watches without events, stay longer.
 */
export function releasedConnections<C extends Releasable>(
  backend: Pick<Backend, 'silences' | 'isPaused'> & { readonly connections: Iterable<C> },
): { moved: C[]; cut: C[] } {
  const { silences } = backend;
  const all = [...backend.connections];
  const moved = all.filter((connection) => connection.isMovable);
  if (silences < silencesBeforeCut || !backend.isPaused()) return { moved, cut: [] };
  const rest = all.filter((connection) => !connection.isMovable);
  return { moved, cut: silences >= silencesBeforeAllAreCut ? rest : rest.filter(({ isWaiting }) => isWaiting) };
}
