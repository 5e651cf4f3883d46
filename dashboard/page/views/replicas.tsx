import { useSignal } from '@preact/signals';
import { counted } from '../../../base/text/counted.ts';
import { failuresLeft } from '../../../diagnosis/model/replicas.ts';
import type {
  Election,
  ReplicaAction,
  ReplicasView as Replicas,
  ReplicaView,
} from '../../../diagnosis/model/replicas.ts';
import type { Level } from '../../../diagnosis/model/state-words.ts';
import { ask } from '../live.ts';
import { Age } from '../parts/age.tsx';
import { Notice } from '../parts/notice.tsx';
import { QuorumRing } from '../parts/quorum-ring.tsx';
import { useTopic } from '../use-topic.ts';

const mebibytes = (bytes: number | null): string =>
  bytes === null || bytes === 0 ? '–' : `${Math.round(bytes / 2 ** 20)} MiB`;
const actionWords: Readonly<Record<ReplicaAction, string>> = {
  kill: 'Kill',
  pause: 'Pause',
  resume: 'Resume',
  start: 'Start',
  cut: 'Cut off',
  join: 'Connect again',
};

const healthLevels: Readonly<Record<string, Level>> = { healthy: 'good', degraded: 'wait' };
const levelOf = ({ health, isCutOff }: ReplicaView): Level => (isCutOff ? 'bad' : (healthLevels[health] ?? 'bad'));

const possible = ({ health, isCutOff }: ReplicaView, actions: readonly ReplicaAction[]): readonly ReplicaAction[] => {
  const fitting: readonly ReplicaAction[] =
    health === 'stopped'
      ? ['start']
      : health === 'paused'
        ? ['resume', 'kill']
        : ['pause', 'kill', isCutOff ? 'join' : 'cut'];
  return fitting.filter((action) => actions.includes(action));
};

function Buttons({ replica, actions }: { replica: ReplicaView; actions: readonly ReplicaAction[] }) {
  const busy = useSignal('');
  const failure = useSignal('');
  const act = async (action: ReplicaAction): Promise<void> => {
    busy.value = action;
    failure.value = '';
    await ask('act-on-replica', { action, replica: replica.name }).catch(
      (error: Error) => (failure.value = error.message),
    );
    busy.value = '';
  };
  return (
    <td class="buttons">
      {possible(replica, actions).map((action) => (
        <button key={action} type="button" class="action" disabled={busy.value !== ''} onClick={() => void act(action)}>
          {actionWords[action]}
        </button>
      ))}
      {failure.value !== '' && <p role="alert">{failure.value}</p>}
    </td>
  );
}

const ReplicaTable = ({ view: { replicas, actions } }: { view: Replicas }) => (
  <table class="rows replicas">
    <thead>
      <tr>
        <th scope="col">Replica</th>
        <th scope="col">State</th>
        <th scope="col">Role</th>
        <th scope="col">Term</th>
        <th scope="col">Behind by</th>
        <th scope="col">Memory</th>
        <th scope="col">Store</th>
        {actions.length > 0 && <th scope="col">Try it</th>}
      </tr>
    </thead>
    <tbody>
      {replicas.map((replica) => (
        <tr key={replica.name} class={replica.role}>
          <th scope="row">{replica.name}</th>
          <td class={`state ${levelOf(replica)}`}>
            {replica.isCutOff && replica.health !== 'stopped' ? 'cut off' : replica.health}
          </td>
          <td>{replica.role || '–'}</td>
          <td data-label="Term">{replica.term ?? '–'}</td>
          <td data-label="Behind by">
            {replica.lag === null ? '–' : replica.lag === 0 ? 'nothing' : counted(replica.lag, 'write')}
          </td>
          <td data-label="Memory">{mebibytes(replica.memoryBytes)}</td>
          <td data-label="Store">{mebibytes(replica.storeBytes)}</td>
          {actions.length > 0 && <Buttons replica={replica} actions={actions} />}
        </tr>
      ))}
    </tbody>
  </table>
);

const Elections = ({ elections }: { elections: readonly Election[] }) => (
  <ol class="elections">
    {elections.map(({ at, term, leader, reason, withoutLeaderMs }) => (
      <li key={`${at} ${term} ${leader}`}>
        <Age since={at} />
        <span>
          {leader === '' ? 'Leader lost' : <b>{leader}</b>}
          {leader !== '' && ` leads term ${term}`}
          <span class="quiet"> {reason}</span>
        </span>
        <small>{withoutLeaderMs > 0 && `${withoutLeaderMs} ms without a leader`}</small>
      </li>
    ))}
  </ol>
);

function sentence(replicas: readonly ReplicaView[]): string {
  const left = failuresLeft(replicas);
  if (left < 0) return 'Too few replicas are up: the cluster cannot write.';
  if (left === 0) return 'The cluster works, but if one more replica fails, it cannot write.';
  return `The cluster keeps running if ${left === 1 ? 'any replica fails' : `any ${left} replicas fail`}.`;
}

/** The control plane: who leads, who is behind, and why leaders changed. */
export function ReplicasView() {
  const { value, failure } = useTopic('replicas', null);
  const view = value.value;
  if (failure.value !== undefined) return <Notice title="No replicas to show" text={failure.value.message} />;
  if (view === undefined) return null;
  const holders = Object.entries(view.holders);
  return (
    <section class="replicas-view">
      <header class="title">
        <h1>Replicas</h1>
      </header>
      <div class="quorum">
        <QuorumRing replicas={view.replicas} />
        <p role="status">{sentence(view.replicas)}</p>
      </div>
      <div class="overview">
        {view.replicas.some(({ notes }) => notes.length > 0) && (
          <ul class="notes">
            {view.replicas.flatMap(({ name, notes }) =>
              notes.map((note) => (
                <li key={`${name} ${note}`}>
                  <b>{name}</b> {note}
                </li>
              )),
            )}
          </ul>
        )}
        <ReplicaTable view={view} />
        <section>
          <h2>Last elections</h2>
          <Elections elections={view.elections} />
        </section>
        {holders.length > 0 && (
          <section>
            <h2>Who runs the controllers</h2>
            <dl class="facts">
              {holders.map(([name, holder]) => (
                <div key={name}>
                  <dt>{name}</dt>
                  <dd>{holder || 'nobody at the moment'}</dd>
                </div>
              ))}
            </dl>
          </section>
        )}
      </div>
    </section>
  );
}
