import type { Test } from 'tap';
import { createNamespace, ShellSession, untilPrints, type SessionOptions } from '../shell-session.ts';
import { LoggedProcess } from '../../../testing/logged-process.ts';

const podNames = 'kubectl get pods -l app=web -o jsonpath=\'{range .items[*]}{.metadata.name}{"\\n"}{end}\'';

/** Callbacks that `mainFlow` runs, for example to disturb the cluster during a rolling update. */
export interface MainFlowOptions {
  readonly duringUpdate?: () => Promise<void>;
}

/**
 * Runs the main use case of a cluster with kubectl: a Deployment with ten replicas becomes available, is scaled,
 * updated, rolled back, repaired and deleted with its dependents, while `kubectl get -w` watches.
 */
export async function mainFlow(
  t: Test,
  options: SessionOptions,
  { duringUpdate }: MainFlowOptions = {},
): Promise<void> {
  const namespace = 'main-flow';
  const own = { ...options, namespace };
  const session = new ShellSession(own);
  await createNamespace(new ShellSession(options), namespace);
  const env = { KUBECONFIG: options.kubeconfig, HOME: options.home };
  const watching = ['-n', namespace, 'get', 'deployment', '-w', '--output-watch-events'];
  const watch = new LoggedProcess(options.kubectl, watching, { env });
  t.teardown(watch.stop);
  // kubectl does not report when its watch has started, so cause an event and wait for it
  await session.ok('kubectl create deployment first --image=nginx:1 --replicas=0');
  await watch.printed(/ADDED +first/);
  await session.ok('kubectl delete deployment first');

  const startedMs = Date.now();
  await session.play(t, [
    ['kubectl create deployment web --image=nginx:1 --replicas=10', /^deployment.apps\/web created$/],
    ['kubectl rollout status deployment/web --timeout=150s', /deployment "web" successfully rolled out$/],
  ]);
  t.comment(`ten replicas available after ${Date.now() - startedMs} ms`);
  const firstGeneration = await session.ok("kubectl get deployment web -o jsonpath='{.metadata.generation}'");
  t.equal(firstGeneration, '1', 'no controller has changed the spec');
  await session.play(t, [
    ['kubectl wait deployment/web --for=condition=Available --timeout=150s', /condition met/],
    ['kubectl get deployment web', /^web +10\/10 +10 +10 +\w+$/m],
    ['kubectl get pods -l app=web --no-headers', /^(web-\S+ +1\/1 +Running +0 +\w+\n?){10}$/],
  ]);

  await session.play(t, [
    ['kubectl scale deployment web --replicas=4', /scaled/],
    ['kubectl rollout status deployment/web --timeout=150s', /successfully rolled out/],
  ]);
  await untilPrints(session, `${podNames} | wc -l`, /^4$/m);

  await session.play(t, [['kubectl set image deployment/web nginx=nginx:2', /image updated/]]);
  await duringUpdate?.();
  await session.play(t, [
    ['kubectl rollout status deployment/web --timeout=150s', /successfully rolled out/],
    ['kubectl rollout history deployment/web', /REVISION +CHANGE-CAUSE\n1 +<none>\n2 +<none>/],
    ['kubectl rollout history deployment/web --revision=2', /Image:\s+nginx:2/],
    ['kubectl rollout undo deployment/web', /rolled back/],
    ['kubectl rollout status deployment/web --timeout=150s', /successfully rolled out/],
    ['kubectl rollout history deployment/web', /REVISION +CHANGE-CAUSE\n2 +<none>\n3 +<none>/],
    ['kubectl get rs -l app=web --no-headers -o custom-columns=R:.spec.replicas,I:..image', /^4 +nginx:1$/m],
    ['kubectl get rs -l app=web --no-headers -o custom-columns=R:.spec.replicas,I:..image', /^0 +nginx:2$/m],
  ]);
  await untilPrints(session, `${podNames} | wc -l`, /^4$/m);

  const [victim = ''] = (await session.ok(podNames)).split('\n');
  await session.play(t, [[`kubectl delete pod ${victim} --grace-period=1`, /pod "\S+" deleted/]]);
  // the Deployment's status may still count the deleted pod
  await untilPrints(session, 'kubectl get pods -l app=web --no-headers', /^(web-\S+ +1\/1 +Running .*\n?){4}$/);
  await untilPrints(session, "kubectl get deployment web -o jsonpath='{.status.availableReplicas}'", /^4$/);
  const survivors = (await session.ok(podNames)).split('\n');
  t.equal(survivors.length, 4, 'the deleted pod was replaced');
  t.notOk(survivors.includes(victim));

  await session.play(t, [['kubectl delete deployment web', /deployment.apps "web" deleted/]]);
  await untilPrints(session, 'kubectl get deployments,rs,pods -o name 2>&1 | wc -l', /^0$/m);
  t.pass('the Deployment’s ReplicaSets and pods were deleted with it');
  await watch.printed(/ADDED +web +0\/10[^]*MODIFIED +web +10\/10 +10 +10[^]*DELETED +web/);
  t.pass('kubectl get -w showed the creation, readiness and deletion');
  await watch.stop();
  await session.play(t, [
    [`kubectl delete namespace ${namespace} --timeout=150s`, /namespace "main-flow" deleted/],
    { line: `kubectl get namespace ${namespace}`, fails: /NotFound/ },
  ]);
}
