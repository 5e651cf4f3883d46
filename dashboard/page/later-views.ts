/**
 * The page lazy-loads these views as one bundle, when it first shows any of them.
 * A separate file for each view would cost the browser more requests.
 */
export { EvidenceOf } from './parts/evidence.tsx';
export { SearchDialog } from './search.tsx';
export { ChangesView } from './views/changes.tsx';
export { ListView } from './views/list.tsx';
export { ObjectView } from './views/object.tsx';
export { ReplicasView } from './views/replicas.tsx';
