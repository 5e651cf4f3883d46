import type { Backend } from './backend.ts';

/** After this many unanswered pings (about 1.2 s), disconnect clients that wait for a paused API server. */
const silencesBeforeCut = 3;
/** After this many unanswered pings (about 30 s, close to client-go's timeout), cut all connections to that server. */
const silencesBeforeAllAreCut = 75;

interface Connection {
  readonly isWaiting: boolean;
  readonly isMovable: boolean;
}

/**
 * Chooses the connections to move or cut when an API server does not answer pings. Connections that have had no
 * response yet move to another server. The others are kept if the server's process is running, because then it is just
 * busy. A paused process may never resume, so its waiting clients are disconnected and can reconnect to another server.
 * Its idle connections, such as watches without events, are cut later.
 */
export function connectionsToCut<C extends Connection>(
  backend: Pick<Backend, 'silences' | 'isPaused'> & { readonly connections: Iterable<C> },
): { moved: C[]; cut: C[] } {
  const { silences } = backend;
  const all = [...backend.connections];
  const moved = all.filter((connection) => connection.isMovable);
  if (silences < silencesBeforeCut || !backend.isPaused()) return { moved, cut: [] };
  const rest = all.filter((connection) => !connection.isMovable);
  return { moved, cut: silences >= silencesBeforeAllAreCut ? rest : rest.filter(({ isWaiting }) => isWaiting) };
}
