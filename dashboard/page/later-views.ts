/**
 * The page loads these views together, when it shows one of them for the first time.
 * A separate file for each view would cost the browser more requests.
 */
export { EvidenceOf } from './parts/evidence.tsx';
export { SearchDialog } from './search.tsx';
export { ChangesView } from './views/changes.tsx';
export { ListView } from './views/list.tsx';
export { ObjectView } from './views/object.tsx';
export { ReplicasView } from './views/replicas.tsx';
