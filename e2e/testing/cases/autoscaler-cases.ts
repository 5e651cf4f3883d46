/** Random HPAs with their targets, pods and metrics, for comparing our controller with the upstream one. */
import type {
  HorizontalPodAutoscalerBehavior,
  HorizontalPodAutoscalerSpec,
  MetricSpec,
  MetricTarget,
} from '../../../api/types/autoscaling-v2.ts';
import type { Random } from '../../../base/random.ts';
import { rfc3339 } from '../../../base/time/rfc3339.ts';
import type { PodState } from '../../../controllers/manager/horizontal-pod-autoscaling/testing/target.ts';
import type { PreparedAnswers } from '../upstream/metrics-adapter.ts';

export interface AutoscalerCase {
  readonly name: string;
  readonly wanted: number;
  readonly pods: readonly PodState[];
  readonly spec: HorizontalPodAutoscalerSpec;
}

const podsMax = 8;
const ingress = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', name: 'main' };

export class AutoscalerCases {
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  #one<T>(...choices: readonly T[]): T {
    return choices[this.#random.below(choices.length)] as T;
  }

  /** Returns true with a probability of 1 / `of`. */
  #rarely(of: number): boolean {
    return this.#random.below(of) === 0;
  }

  /**
   * Makes a pod that the autoscaler treats the same however long the test takes. Its start and its last readiness
   * change are either long past, or so recent that they still count as recent when the test ends.
   */
  #pod(): PodState {
    const isReady = !this.#rarely(4);
    const startedSecondsAgo = this.#one(7200, 1000, 60);
    return {
      ...(!this.#rarely(6) && { use: this.#random.below(250) }),
      request: this.#rarely(40) ? null : this.#one(100, 100, 200),
      phase: this.#one('Running', 'Running', 'Running', 'Running', 'Running', 'Pending', 'Failed'),
      isReady,
      startedSecondsAgo,
      changedSecondsAgo: this.#one(startedSecondsAgo - 5, Math.round(startedSecondsAgo / 2)),
      ...(this.#rarely(10) && { sidecarRequest: 50 }),
    };
  }

  #metric(): MetricSpec {
    const average: MetricTarget = { type: 'AverageValue', averageValue: this.#one('50m', '100m') };
    const value: MetricTarget = { type: 'Value', value: '200m' };
    const utilization: MetricTarget = { type: 'Utilization', averageUtilization: this.#one(30, 50, 80, 150) };
    const metric = { name: 'requests' };
    return this.#one<MetricSpec>(
      { type: 'Resource', resource: { name: 'cpu', target: utilization } },
      { type: 'Resource', resource: { name: 'cpu', target: average } },
      { type: 'ContainerResource', containerResource: { name: 'cpu', container: 'c', target: utilization } },
      { type: 'Pods', pods: { metric, target: average } },
      { type: 'Object', object: { describedObject: ingress, metric, target: this.#one(average, value) } },
      { type: 'External', external: { metric: { name: 'jobs' }, target: this.#one(average, value) } },
    );
  }

  /** Policy periods and stabilization windows are either 0 or longer than the whole test, so timing does not matter. */
  #behavior(): HorizontalPodAutoscalerBehavior {
    const policy = () => ({
      type: this.#one('Pods', 'Percent'),
      value: this.#one(1, 3, 10, 50, 100),
      periodSeconds: 1800,
    });
    const rules = () => ({
      selectPolicy: this.#one('Max', 'Max', 'Min', 'Disabled'),
      policies: this.#rarely(2) ? [policy()] : [policy(), policy()],
      stabilizationWindowSeconds: this.#one(0, 0, 3600),
      ...(this.#rarely(3) && { tolerance: this.#one('0', '0.3') }),
    });
    return { scaleUp: rules(), scaleDown: rules() };
  }

  next(name: string): AutoscalerCase {
    const pods = Array.from({ length: 1 + this.#random.below(podsMax) }, () => this.#pod());
    const minReplicas = this.#one(1, 1, 2, 3);
    const spec: HorizontalPodAutoscalerSpec = {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name },
      minReplicas,
      maxReplicas: minReplicas + this.#random.below(20),
      metrics: this.#rarely(3) ? [this.#metric(), this.#metric()] : [this.#metric()],
      ...(this.#rarely(2) && { behavior: this.#behavior() }),
    };
    return { name, wanted: this.#rarely(4) ? this.#random.below(10) : pods.length, pods, spec };
  }

  /** Returns the same case with new random CPU usage for its pods. */
  changed(before: AutoscalerCase): AutoscalerCase {
    const pods = before.pods.map((pod) => ({ ...pod, ...(pod.use !== undefined && { use: this.#random.below(250) }) }));
    return { ...before, pods };
  }

  /** Prepares the responses of the metrics APIs for the case. Custom metrics reuse the CPU values. */
  prepare(answers: PreparedAnswers, { name, pods }: AutoscalerCase): void {
    const timestamp = rfc3339(Date.parse('2100-01-01T00:00:00Z')); // newer than every change of readiness
    const measured = pods.flatMap(({ use }, i) =>
      use === undefined ? [] : [{ name: `${name}-${i}`, use: `${use}m` }],
    );
    const selector = `labelSelector=app=${name}`;
    const usages = measured.map((pod) => ({
      metadata: { name: pod.name, namespace: 'default' },
      timestamp,
      window: '15s',
      containers: [{ name: 'c', usage: { cpu: pod.use, memory: '1Mi' } }],
    }));
    const values = measured.map((pod) => ({
      describedObject: { kind: 'Pod', namespace: 'default', name: pod.name, apiVersion: 'v1' },
      metric: { name: 'requests', selector: null },
      timestamp,
      windowSeconds: 15,
      value: pod.use,
    }));
    const list = (kind: string, apiVersion: string, items: readonly object[]) => ({
      kind,
      apiVersion,
      metadata: {},
      items,
    });
    const metrics = 'metrics.k8s.io/v1beta1';
    answers.set(`${metrics}/namespaces/default/pods?${selector}`, list('PodMetricsList', metrics, usages));
    const custom = 'custom.metrics.k8s.io/v1beta2';
    answers.set(`${custom}/namespaces/default/pods/*/requests?${selector}`, list('MetricValueList', custom, values));
  }

  /** Prepares the metrics that all autoscalers share. */
  prepareShared(answers: PreparedAnswers): void {
    const timestamp = '2026-01-01T00:00:00Z';
    const value = `${this.#random.below(900)}m`;
    const custom = 'custom.metrics.k8s.io/v1beta2';
    const ofIngress = { describedObject: ingress, metric: { name: 'requests', selector: null }, timestamp, value };
    const path = 'namespaces/default/ingresses.networking.k8s.io/main/requests';
    answers.set(`${custom}/${path}`, { kind: 'MetricValueList', apiVersion: custom, metadata: {}, items: [ofIngress] });
    const external = 'external.metrics.k8s.io/v1beta1';
    const job = { metricName: 'jobs', metricLabels: {}, timestamp, value: `${this.#random.below(900)}m` };
    const jobs = { kind: 'ExternalMetricValueList', apiVersion: external, metadata: {}, items: [job, job] };
    answers.set(`${external}/namespaces/default/jobs`, jobs);
  }
}
