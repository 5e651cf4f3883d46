import { usageSelection } from '../../../api/pods/usage-ranges.ts';
import { metricsContentType } from '../../../base/metrics/metrics-text.ts';
import type { KubeletReports } from '../kubelet-reports.ts';
import { answerJson, answerText, type KubeletRequest } from './kubelet-request.ts';

/** GET /stats/summary */
export async function stats({ options, response, parts, query }: KubeletRequest): Promise<void> {
  const { reports } = options;
  if (reports === undefined || parts[1] !== 'summary' || parts.length > 2) {
    answerText(response, 404, '404 page not found\n');
    return;
  }
  answerJson(response, await reports.summary(query.get('only_cpu_and_memory') === 'true'));
}

const texts: Readonly<Record<string, (reports: KubeletReports) => Promise<string>>> = {
  '': (reports) => reports.kubeletMetrics(),
  cadvisor: (reports) => reports.cadvisorMetrics(),
  probes: (reports) => Promise.resolve(reports.probeMetrics()),
  slis: (reports) => Promise.resolve(reports.healthMetrics()),
  resource: (reports) => reports.resourceMetrics(),
};

/** GET /metrics, /metrics/cadvisor, /metrics/probes, /metrics/slis and /metrics/resource */
export async function metrics({ options, response, parts }: KubeletRequest): Promise<void> {
  const { reports } = options;
  const name = parts[1] ?? '';
  const text = Object.hasOwn(texts, name) && parts.length <= 2 ? texts[name] : undefined;
  if (reports === undefined || text === undefined) {
    answerText(response, 404, '404 page not found\n');
    return;
  }
  const body = await text(reports);
  response.writeHead(200, { 'content-type': metricsContentType }).end(body);
}

/** GET /usageHistory?range=hour|day&namespace=NAME&podPrefix=TEXT */
export function usageHistory({ options, response, query }: KubeletRequest): void {
  const selection = usageSelection(query);
  if (selection === undefined) answerText(response, 400, 'range must be hour or day\n');
  else if (options.history === undefined) answerText(response, 404, 'this node records no usage history\n');
  else answerJson(response, options.history.report(selection));
}

/** GET /healthz */
export function healthz({ options, response }: KubeletRequest): void {
  options.reports?.countHealthCheck();
  answerText(response, 200, 'ok');
}

/** GET /configz */
export const configz = ({ options, response }: KubeletRequest): void =>
  answerJson(response, { kubeletconfig: options.reports?.configuration() ?? {} });
