import type { Backend } from './backend.ts';

/** The number of unanswered pings (about 1.2 s) after which a paused API server's waiting clients are cut off. */
const silencesBeforeCut = 3;
/** After this many (about 30 s), all its connections are cut. client-go has about the same timeout. */
const silencesBeforeAllAreCut = 75;

interface Releasable {
  readonly isWaiting: boolean;
  readonly isMovable: boolean;
}

/**
 * Chooses the connections to move or cut when an API server does not answer pings. Connections that have had no
 * response yet move to another server. The others are kept unless the server's process is paused, because a running
 * server is just busy. A paused process may never resume, so its waiting clients are cut off and can reconnect to
 * another server. Its idle connections, such as watches without events, are cut later.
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
