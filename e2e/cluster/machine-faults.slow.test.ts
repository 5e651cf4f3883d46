/**
 * Tests failures that users of k3s, kubeadm and k0s have reported for clusters of several machines. Test titles cite
 * those projects' issues. The tests build on each other.
 */
import t, { type Test } from 'tap';
import { joinBy, longTimeoutsYaml } from '../testing/machine-session.ts';
import { type TestMachine, machinesSkipReason, startMachines } from '../testing/test-machines.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);

const survives = /The cluster survives the loss of any one machine/;
let writes = 0;
const write = (machine: TestMachine) =>
  machine.until(`kubectl create configmap write-${++writes} --request-timeout=20s 2>&1`, /created|already exists/);
const filesOf = (machine: TestMachine) =>
  machine.ok('find .kuorum .local/state/kuorum/clusters -mindepth 1 2>/dev/null || :');

void t.test('a cluster of several machines handles faults', { skip: machinesSkipReason(), timeout }, async (t) => {
  const { machines, stop } = await startMachines('a', 'b', 'c', 'd');
  t.teardown(stop);
  const { a, b, c, d } = machines;
  const step = (title: string, work: (t: Test) => Promise<void>) => t.test(title, { timeout }, work);
  await a.ok('cat >cluster.yaml; kuorum up --detach', `nodes: {count: 1}\n${longTimeoutsYaml}`);
  for (const machine of [b, c]) await machine.ok('cat >cluster.yaml', 'nodes: {count: 0}');
  await d.ok('cat >cluster.yaml', 'nodes: {runtime: simulated}');

  await step('a lone machine listens only on loopback, except during an invite (kubernetes#86936)', async (t) => {
    const outside = "ss -Hltn | grep -vE '127.0.0.1|::1' | wc -l";
    t.equal(await a.ok(outside), '0');
    const line = await a.ok('kuorum invite --ttl 1s');
    await a.until(outside, /^0/);
    t.match((await b.run(line)).stderr, /The token expired at .*kuorum invite/);
  });

  await step('a refused join names the cause and the fix, and leaves no files (k3s#5163, k3s#802)', async (t) => {
    const line = await a.ok('kuorum invite --replica');
    const refusal = async (words: string) => (await b.run(words)).stderr;
    await b.ok('cat >late.cjs', 'const { now } = Date; Date.now = () => now() - 3_600_000;');
    t.match(await refusal(`NODE_OPTIONS=--require=./late.cjs ${line}`), /clock is 3\d+ s behind.*timedatectl/);
    t.match(await refusal(`${line} --name a`), /already has a machine named a.*--name/);
    b.asRoot('ip address add 10.244.7.1/32 dev eth0');
    t.match(await refusal(line), /10.244.7.1 is in the cluster's network.podCidr/);
    b.asRoot('ip address delete 10.244.7.1/32 dev eth0');
    b.firewall('tcp dport 6445 drop');
    t.match(await refusal(line), /a cannot reach this machine.*Open TCP port 6445/);
    t.match(await refusal(`${line} --dry-run`), /a cannot reach this machine/);
    b.firewall();
    t.match(
      await b.ok(`${line} --dry-run`),
      /join the cluster as the machine b, with replica-4[^]*nothing was changed$/,
    );
    t.equal(await filesOf(b), '');
    t.notMatch(await a.ok('kuorum status'), /^b /m);

    await b.ok(
      `${line} >join.log 2>&1 & until [ -e .kuorum/cluster.json ] || grep -q 'machine is b' join.log; do sleep 0.1; done; kill -9 $!`,
    );
    t.match(await b.ok(line), /Joined/, 'the token still works, and an interrupted join continues');
    t.match((await c.run(line)).stderr, /the token was already used/);
    t.equal(await filesOf(c), '');
  });

  await step('the first of two machines keeps working if the second fails (k3s#3723, kubeadm#2275)', async (t) => {
    b.silence();
    t.match(await write(a), /created/);
    b.reconnect();
    t.match(await joinBy(a, c, '--replica'), survives);
    t.match(
      await a.ok('kuorum status'),
      /^a +this machine +voter +\S+ +replica-1 +node-1$/m,
      'machine a keeps one of its three replicas',
    );
  });

  await step('a worker machine needs no open port, and gets no CA key', async (t) => {
    d.firewall('tcp dport 6445 drop');
    await joinBy(b, d);
    t.equal(await d.ok('ls "$(dirname "$(kuorum kubeconfig --path)")"/pki | grep -E "ca\\.|sa\\.|etcd"'), 'ca.crt');
    t.equal(await c.ok('kubectl get --raw /api/v1/nodes/node-2/proxy/healthz'), 'ok');
    t.match((await d.run('kuorum invite')).stderr, /only a machine with a replica can invite/);
    t.match((await d.run(await a.ok('kuorum invite --replica'))).stderr, /without a replica. Run `kuorum leave`/);
    t.match((await d.run('kuorum logs replica-1')).stderr, /replica-1 is on the machine a/);
    for (const size of ['--replicas 5', '--replicas 3', '--nodes 2'])
      t.match((await a.run(`kuorum scale ${size}`)).stderr, /does not work on a cluster of several machines/, size);
  });

  await step('each machine upgrades while the others keep the majority', async (t) => {
    // run a copy of the Node.js binary, so that `kuorum upgrade` sees a different installation
    const upgrade = 'mkdir -p next; cp -nL bin/node next/; PATH=~/next:$PATH kuorum upgrade';
    await c.ok('kuorum stop replica-5');
    t.match((await b.run(upgrade)).stderr, /too few replicas running, because replica-5 is not healthy/);
    await c.ok('kuorum start replica-5');
    t.match(await b.ok(upgrade), /replica-4 +restarted.*\n.*link +restarted.*\n.*balancer +restarted/);
    const outputs = await Promise.all([a, c, d].map((machine) => machine.ok(upgrade)));
    for (const output of outputs) t.match(output, /runs kuorum/);
    t.match(outputs.join(), /Waiting for `kuorum upgrade` on [ac] to finish/);
    t.match(await write(d), /created/);
  });

  await step('a change of IP address needs no manual step (k3s#5991, rke2#5651, kind#1689)', async (t) => {
    a.changeAddress('198.51.100.21');
    t.match(await d.until('kuorum status', /^a +connected +voter +198.51.100.21:[^]*survives/m), survives);
    c.silence();
    t.match(await write(a), /created/, 'the quorum includes machine a');
    c.reconnect();
  });

  await step('one command reconnects the machines after all addresses have changed', async (t) => {
    const move = (first: number): void => {
      for (const [i, machine] of [c, a, b, d].entries()) machine.changeAddress(`198.51.100.${first + i}`);
    };
    move(31);
    t.match(
      await a.ok(`kuorum machine find ${b.address}`),
      /^Found b at 198.51.100.33\nFound c at 198.51.100.31\nNo answer yet from d\./,
    );
    t.match(await d.ok('kuorum machine find'), /All machines are connected$/, 'works although the port of d is closed');
    for (const machine of [a, b, c]) machine.firewall('udp dport 6446 drop');
    move(41);
    t.match(await a.ok(`kuorum machine find ${b.address}`), /^Found b at \S+\nNo answer yet from c, d\./);
    await c.ok(`kuorum machine find ${b.address}`);
    t.match(await d.ok(`kuorum machine find ${a.address}`), /All machines are connected$/, 'd learns the rest from a');
    for (const machine of [a, b, c]) machine.firewall();
    t.match(await c.until('kuorum status', survives), survives);
  });

  await step('commands that would break the quorum are refused, and dry runs change nothing', async (t) => {
    t.match(await d.ok('kuorum machine remove b --dry-run'), /remove the member of replica-4[^]*nothing was changed$/);
    await c.ok('kuorum down');
    await write(a);
    t.match(await c.ok('kuorum status'), /^a +connected[^]*Bring back the replicas of c /m);
    t.match((await c.run('kuorum leave --yes')).stderr, /link to the other machines is not running.*`kuorum up`/);
    t.match((await c.run('kuorum recover --yes')).stderr, /the cluster still has a majority and is serving on a/);
    t.match(
      (await b.run('kuorum leave --yes')).stderr,
      /would not form a majority. First start replica-5 with `kuorum up` on c/,
    );
    t.match((await b.run('kuorum replace replica-4')).stderr, /Nothing was changed/);
    await c.ok('kuorum up --detach');
  });

  await step('the status names two voters that cannot reach each other', async (t) => {
    a.firewall(`ip saddr ${c.address} drop`);
    const cut = /a and c cannot reach each other/;
    t.match(await b.until('kuorum status', cut), /may not survive the loss of a machine/);
    t.match((await b.run('kuorum doctor')).stdout, cut);
    a.firewall();
    t.match(await b.until('kuorum status', survives), survives);
  });

  await step('a laptop reconnects by itself after sleep', async (t) => {
    b.sleep();
    await write(d);
    await new Promise((resolve) => setTimeout(resolve, 35_000)); // long enough for the others to time out its streams
    b.wake();
    await write(b);
    t.match(await b.until('kuorum status', survives), survives);
  });

  await step('after a power cut, the cluster starts without its first machine (k3s#2316, k0sctl#561)', async (t) => {
    for (const machine of [a, b, c, d]) await machine.powerCut();
    c.address = '198.51.100.23';
    for (const machine of [d, c, b]) await machine.boot();
    t.match(await d.ok('kuorum up --detach'), /Started, but the cluster has no majority/);
    t.match((await d.run('kuorum why')).stderr, /no majority without a or b or c/);
    t.match((await d.run('kuorum doctor')).stdout, /no majority without a or b or c/);
    await c.ok('kuorum up --detach');
    await b.ok('kuorum up --detach');
    await write(d);
    t.equal((await d.ok('kubectl get configmaps -o name')).match(/write-/g)?.length, writes);
  });

  await step('a dead machine is removed with one command, and is refused when it returns (k3s#10408)', async (t) => {
    t.match(await d.ok('kuorum machine remove a'), /^Removed a with replica-1, node-1\./);
    await a.boot();
    t.match((await a.run('kuorum up --detach')).stderr, /this machine was removed from the cluster/);
    t.equal(JSON.parse((await a.run('kuorum status -o json')).stdout).isRemoved, true);
    await a.ok('kuorum reset --yes');
    t.match(await joinBy(c, a, '--replica'), survives, 'its name is free again (k3s#802)');
  });

  await step('a replica that has lost its data gets it back from other machines', async (t) => {
    await c.ok(
      'kuorum stop replica-5; rm -r "$(dirname "$(kuorum kubeconfig --path)")"/replica-5; kuorum start replica-5',
    );
    t.match(await c.until('kuorum member list', /(voter[^]*){3}/), /replica-5 .* voter/);
  });

  await step('only the replica that the alarm CORRUPT names can be replaced, and that ends the alarm', async (t) => {
    const [, id, port] = /replica-5 +(\w+) .*:(\d+)$/m.exec(await c.ok('kuorum member list'))!;
    const alarm = JSON.stringify({ action: 'ACTIVATE', alarm: 'CORRUPT', memberID: String(BigInt(`0x${id}`)) });
    const tls = '--cacert etcd-ca.crt --cert apiserver-etcd-client.crt --key apiserver-etcd-client.key';
    const url = `https://127.0.0.1:${Number(port) - 1}/v3/maintenance/alarm`;
    await c.ok(`cd "$(dirname "$(kuorum kubeconfig --path)")"/pki; curl -fsS ${tls} -d @- ${url}`, alarm);
    t.match((await b.run('kuorum replace replica-4')).stderr, /the replicas have different data/);
    await c.ok('kuorum replace replica-5');
    t.match(await write(b), /created/);
  });

  await step('a machine that leaves deletes its files and disappears from the status', async (t) => {
    t.match((await a.run('kuorum leave')).stderr, /leaving deletes this machine's data. Add --yes/);
    t.match(await a.ok('kuorum leave --yes'), /has left/);
    t.equal(await filesOf(a), '');
    t.notMatch(await b.ok('kuorum status'), /^a /m);
  });

  await step('after quorum loss, one machine recovers the cluster, and keeps its workers', async (t) => {
    const pods = '/api/v1/pods';
    const lostVersion = Number(JSON.parse(await d.ok(`kubectl get --raw ${pods}`)).metadata.resourceVersion) + 1000;
    await c.powerCut();
    t.match(await b.ok('kuorum down && kuorum recover --yes && kuorum up --detach'), /This removes the machines c/);
    await write(d);
    t.match(
      await d.ok(`kubectl get --raw '${pods}?watch=1&timeoutSeconds=20&resourceVersion=${lostVersion}'`),
      /"code":410/,
    );
    t.equal((await d.ok('kubectl get configmaps -o name')).match(/write-/g)?.length, writes);
    await c.boot();
    const { stderr } = await c.run('kuorum up --detach');
    t.match(stderr, /removed from the cluster by `kuorum recover` on b/);
    t.notMatch(await b.ok('kuorum status'), /second cluster/);

    await b.ok('kuorum down');
    await c.ok(
      `kuorum down; rm ${/delete (\S+halted)/.exec(stderr)?.[1]} && kuorum recover --yes && kuorum up --detach`,
    );
    await b.ok('kuorum up --detach');
    for (const machine of [b, c]) t.match(await machine.until('kuorum status', /second cluster/), /Choose one/);
  });
});
