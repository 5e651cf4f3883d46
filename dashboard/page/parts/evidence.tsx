import { withMistake, type Evidence, type NodeVerdict } from '../../../diagnosis/model/evidence.ts';
import type { Problem } from '../../../diagnosis/model/problems.ts';
import { kindNamed } from '../kinds.ts';
import { moment, objectHref } from '../route.ts';
import { useTopic } from '../use-topic.ts';
import { EventList } from './event-list.tsx';
import { LogText } from './log-text.tsx';
import { YamlLines } from './yaml-lines.tsx';

const Verdicts = ({ nodes, suitable = 0 }: { nodes: readonly NodeVerdict[]; suitable?: number }) => (
  <section>
    <h3>Each node's answer</h3>
    <table class="verdicts">
      <tbody>
        {nodes.map(({ node, filter, reasons }) => (
          <tr key={node}>
            <th scope="row">{node}</th>
            <td>has {reasons.join(', and ')}</td>
            <td>
              <code>{filter}</code>
            </td>
          </tr>
        ))}
      </tbody>
    </table>
    {suitable > 0 && <p>{suitable} would take it now.</p>}
  </section>
);

function Log({ evidence, of }: { evidence: Evidence; of: string }) {
  if (evidence.log === undefined && evidence.logFailure === undefined) return null;
  return (
    <section>
      <h3>Last log lines of {of}</h3>
      {evidence.log === undefined ? (
        <p class="quiet">{evidence.logFailure}</p>
      ) : evidence.log.length === 0 ? (
        <p class="quiet">It has written nothing.</p>
      ) : (
        <pre class="log" tabIndex={0}>
          {evidence.log.map((line, i) => (
            <LogText key={i} text={`${line}\n`} />
          ))}
        </pre>
      )}
    </section>
  );
}

/** The evidence for a problem. Its parts appear as they arrive. */
export function EvidenceOf({ problem }: { problem: Problem }) {
  const { cause, broken, subject, count } = problem;
  const [of = subject] = broken;
  const { field, log, wantsNode } = cause;
  const request = { of, root: subject, field, log, wantsNode, at: moment.value };
  const { value } = useTopic('evidence', request, `${of.uid} ${cause.id} ${moment.value}`);
  const { excerpt = [], excerptOf: place = of, events = [], nodes, mistake } = value.value ?? {};
  const { why, advice } = withMistake(cause, mistake);
  return (
    <div class="evidence">
      <p class="why">{why}</p>
      <p class="advice">{advice}</p>
      {excerpt.length > 0 && (
        <section>
          <h3>
            <a href={objectHref(place.kind, place.namespace, place.name)}>
              In the {kindNamed(place.kind)?.kind ?? place.kind} {place.name}
            </a>
          </h3>
          <YamlLines lines={excerpt} label={`Lines of ${place.name}`} />
        </section>
      )}
      {nodes !== undefined && <Verdicts nodes={nodes} suitable={value.value?.suitable} />}
      {value.value && <Log evidence={value.value} of={log?.container ?? ''} />}
      {events.length > 0 && (
        <section>
          <h3>Events</h3>
          <EventList events={events} />
        </section>
      )}
      <section>
        <h3>{count > 1 ? `${count} are affected` : 'Affected'}</h3>
        <ul class="links">
          {broken.map(({ kind, namespace, name, uid }) => (
            <li key={uid}>
              <a href={objectHref(kind, namespace, name)}>{name}</a> <span class="quiet">{kindNamed(kind)?.kind}</span>
            </li>
          ))}
          {count > broken.length && <li>and {count - broken.length} more</li>}
        </ul>
      </section>
    </div>
  );
}
