/** Exposes the state of API Priority and Fairness, at /debug/api_priority_and_fairness/… and as metrics. */
import { metric } from '../../base/metrics/metrics-text.ts';
import type { NonResourceRoute } from '../request/non-resource-route.ts';
import type { FlowController } from './flow-controller.ts';

const row = (...cells: readonly (string | number | boolean)[]): string =>
  `${cells.map((cell) => `${cell}`).join(', ')}\n`;

function levelsText(controller: FlowController): string {
  const lines = controller.levels
    .map((level) => {
      const { counts, queues } = level;
      const active = queues.filter(({ waiting, executing }) => waiting.length > 0 || executing > 0).length;
      const isIdle = counts.executingRequests === 0 && counts.waitingRequests === 0;
      return row(
        level.name,
        active,
        isIdle,
        false,
        counts.waitingRequests,
        counts.executingRequests,
        counts.dispatched,
        counts.rejected,
        counts.timedOut,
        counts.cancelled,
      );
    })
    .sort();
  const head =
    'PriorityLevelName, ActiveQueues, IsIdle, IsQuiescing, WaitingRequests, ExecutingRequests, DispatchedRequests, RejectedRequests, TimedoutRequests, CancelledRequests\n';
  return head + lines.join('');
}

function queuesText(controller: FlowController): string {
  const head =
    'PriorityLevelName, Index, PendingRequests, ExecutingRequests, SeatsInUse, NextDispatchR, InitialSeatsSum, MaxSeatsSum, TotalWorkSum\n';
  const lines = controller.levels.flatMap((level) =>
    level.queues.map(({ waiting, executing, seatsInUse, virtualWork }, i) => {
      const sum = waiting.reduce((all, { seats }) => all + seats, 0);
      return row(
        level.name,
        i,
        waiting.length,
        executing,
        seatsInUse,
        `${Math.round(virtualWork)}ms`,
        sum,
        sum,
        `${sum}ss`,
      );
    }),
  );
  return head + lines.join('');
}

function requestsText(controller: FlowController): string {
  const head =
    'PriorityLevelName, FlowSchemaName, QueueIndex, RequestIndexInQueue, FlowDistingsher, WaitedMs, InitialSeats\n';
  const nowMs = controller.nowMs();
  const lines = controller.levels.flatMap((level) =>
    level.queues.flatMap(({ waiting }, i) =>
      waiting.map(({ schema, flow, arrivedMs, seats }, index) =>
        row(level.name, schema, i, index, flow.slice(schema.length + 1), Math.round(nowMs - arrivedMs), seats),
      ),
    ),
  );
  return head + lines.join('');
}

export const flowRoutes = (controller: FlowController): NonResourceRoute[] =>
  Object.entries({ dump_priority_levels: levelsText, dump_queues: queuesText, dump_requests: requestsText }).map(
    ([name, text]): NonResourceRoute => ({
      path: `/debug/api_priority_and_fairness/${name}`,
      match: 'exact',
      handle: (ctx) => ctx.reply.send(200, 'text/plain; charset=utf-8', text(controller)),
    }),
  );

const levelGauges: readonly [name: string, help: string, value: (level: FlowController['levels'][number]) => number][] =
  [
    ['current_inqueue_requests', 'Requests that wait in queues.', ({ counts }) => counts.waitingRequests],
    ['current_executing_requests', 'Requests that are executing.', ({ counts }) => counts.executingRequests],
    ['current_executing_seats', 'Seats in use.', ({ counts }) => counts.executingSeats],
    [
      'nominal_limit_seats',
      'Nominal number of seats, from the concurrency shares of the level.',
      ({ limits }) => limits.nominal,
    ],
    ['current_limit_seats', 'Current number of seats, after borrowing and lending.', ({ seats }) => seats],
    ['lower_limit_seats', 'Seats that are never lent.', ({ limits }) => limits.min],
    ['upper_limit_seats', 'Maximum number of seats, including borrowed ones.', ({ limits }) => limits.max],
  ];

export function flowMetrics(controller: FlowController): string {
  const prefix = 'apiserver_flowcontrol';
  const gauges = levelGauges.map(([name, help, value]) => {
    const samples = controller.levels.map((level) => [{ priority_level: level.name }, value(level)] as const);
    return metric(`${prefix}_${name}`, 'gauge', help, samples);
  });
  const flows = [...controller.counts].map(
    (flow) => [{ flow_schema: flow.schema, priority_level: flow.level }, flow] as const,
  );
  const dispatched = flows.map(([labels, flow]) => [labels, flow.dispatched] as const);
  const rejected = flows.flatMap(([labels, flow]) =>
    Object.entries(flow.rejected).map(([reason, count]) => [{ ...labels, reason }, count] as const),
  );
  return [
    ...gauges,
    metric(`${prefix}_dispatched_requests_total`, 'counter', 'Requests that were dispatched.', dispatched),
    metric(`${prefix}_rejected_requests_total`, 'counter', 'Requests that were rejected.', rejected),
  ].join('');
}
