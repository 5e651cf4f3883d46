import { effect } from '@preact/signals';
import { render } from 'preact';
import { listenToKeys } from './keys.ts';
import { readKinds } from './kinds.ts';
import { later } from './later.tsx';
import { begin, connection, welcome } from './live.ts';
import { followOutages, isLive, isReplaced } from './outage.ts';
import { Notice } from './parts/notice.tsx';
import { followProblems } from './problems.ts';
import { route } from './route.ts';
import { Shell } from './shell.tsx';
import { ProblemsView } from './views/problems.tsx';

const views = () => import('./later-views.ts');
const ListView = later(async () => (await views()).ListView);
const ChangesView = later(async () => (await views()).ChangesView);
const ReplicasView = later(async () => (await views()).ReplicasView);
const ObjectView = later(async () => (await views()).ObjectView);

function View() {
  const { view, parts } = route.value;
  if (view === 'list') return <ListView kind={parts[0] ?? 'pods'} />;
  if (view === 'object') {
    const [kind = '', namespace = '', name = ''] = parts;
    return <ObjectView kind={kind} namespace={namespace === '-' ? '' : namespace} name={name} />;
  }
  if (view === 'changes') return <ChangesView />;
  if (view === 'replicas') return <ReplicasView />;
  return <ProblemsView />;
}

function Page() {
  if (connection.value === 'refused') {
    return (
      <Notice
        title="This link was used before"
        text="Each link opens the dashboard once. Press o in the terminal where it runs, or run `kuorum dashboard` again."
      />
    );
  }
  if (connection.value === 'ended') {
    return <Notice title="The dashboard has ended" text="Run `kuorum dashboard` to start it again." />;
  }
  if (isReplaced.value) {
    return (
      <Notice
        title="The cluster seems to have been replaced"
        text="Its certificate does not match the kubeconfig that the dashboard started with, as after `kuorum reset`. Run `kuorum dashboard` again."
      />
    );
  }
  return (
    <Shell>
      <View />
    </Shell>
  );
}

effect(() => {
  if (welcome.value !== undefined && isLive.value) void readKinds();
});
for (const type of ['focus', 'hashchange'])
  addEventListener(type, () => connection.value === 'open' && void readKinds());
followOutages();
followProblems();
listenToKeys();
render(<Page />, document.body);
void begin();
