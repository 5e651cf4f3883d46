import type { EventNote } from '../../../diagnosis/model/causes/cause.ts';
import { Age } from './age.tsx';
import { Mark } from './mark.tsx';

/** The newest first. */
export const EventList = ({ events }: { events: readonly EventNote[] }) => (
  <ol class="events">
    {[...events].reverse().map((event) => (
      <li key={`${event.reason} ${event.message}`}>
        <Mark level={event.isWarning ? 'bad' : 'good'} label={event.isWarning ? 'warning' : 'normal'} />
        <span>
          <b>{event.reason}</b> {event.message}
        </span>
        <small>
          <Age since={event.lastAt} />
          {event.count > 1 && ` · ${event.count}×`}
        </small>
      </li>
    ))}
  </ol>
);
