import { join } from 'node:path';
import type { Log } from '../../base/log.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { linkName, refuseRemoved } from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';
import { latestLayout } from '../state/layout/state.ts';
import type { Part } from '../processes/lifecycle/process-life.ts';
import { ensureIdentity } from '../link/identity.ts';
import { emptyAddressFile, readAddressFile, writeAddressFile } from '../link/addresses.ts';
import { Link, addressFileOf } from '../link/link.ts';
import { stateOf } from '../processes/processes.ts';
import { noteAnswering } from '../processes/other-machines.ts';
import type { Host } from './admission.ts';
import { answerRecovery, noteServing, yieldToMajority } from './yield-to-majority.ts';
import { startPeriodicTasks } from './periodic-tasks.ts';
import { Mirror } from './mirror.ts';
import { PodLink } from './pod-link.ts';
import { serveCommands, serveSimulatedNodes, serveStranger, servicesOf, type Service } from './services.ts';
import { ImageFetcher } from './shared-images.ts';

/** Starts the parts of the link process, which connects this machine with the cluster's other machines. */
export async function startLink(initialLayout: Layout, log: Log): Promise<Part[]> {
  const { dataDir, config } = initialLayout;
  if (config.machines === undefined) throw new UserError('this cluster has one machine; `kuorum invite` adds another');
  refuseRemoved(config);
  const identity = await ensureIdentity(join(dataDir, linkName));
  const path = addressFileOf(dataDir);
  if (readAddressFile(path) === undefined) {
    log.warn({ path }, 'the address file is missing, so the values of --port and --address are lost');
    writeAddressFile(path, emptyAddressFile(config.port));
  }
  const layout = latestLayout(initialLayout);
  const serve: Service = (socket, from, opening) => {
    const service = services.get(String(opening['service']));
    if (service === undefined) socket.destroy();
    else service(socket, from, opening);
  };
  let isReady = false;
  let isNoted = false;
  let lastTrouble = '';
  const warn = (error: unknown): void => {
    if (messageOf(error) !== lastTrouble) log.warn({}, messageOf(error));
    lastTrouble = messageOf(error);
  };
  const follow = async (): Promise<void> => {
    isNoted = false; // stays false if a step fails, as the write does on a full disk
    await mirror.follow(layout());
    if (!isReady) return;
    noteAnswering(
      initialLayout,
      link.table.machines.filter((machine) => link.isUp(machine)),
    );
    isNoted = true;
  };
  const link: Link = new Link({
    dataDir,
    identity,
    table: config.machines,
    silentMs: config.timeouts.election,
    log,
    hasVxlan: () => layout().config.network.vxlan,
    serve,
    serveStranger: (socket, key, opening) => serveStranger(host, socket, key, opening),
    hasVote: () => layout().replicas.some(({ name }) => stateOf(layout(), name).state === 'running'),
    onRecovered: (teller, agoMs) => void answerRecovery(host, teller, agoMs).catch(warn),
    onOverruled: (name) => yieldToMajority(host, name),
    onChange: () => void follow().catch(warn),
  });
  const host: Host = { link, identity, layout };
  const mirror = new Mirror(link, log);
  const images = new ImageFetcher(host);
  const pods = new PodLink(host, log);
  const services = servicesOf(host, images, pods);
  const sockets = [await serveSimulatedNodes(host), await serveCommands(host, serve)];
  await link.start();
  isReady = true;
  await follow();
  const stop = (): Promise<void> => {
    isReady = false;
    for (const part of [link, mirror, pods]) part.stop();
    return Promise.resolve();
  };
  const duties = startPeriodicTasks(host, log, {
    'open all ports': () => (mirror.isIncomplete ? follow() : undefined),
    'record the reachable machines': () => (isNoted ? undefined : follow()),
    'record that the cluster is serving': () => noteServing(host),
    'fetch images': () => images.follow(),
    'connect the pods': () => pods.follow(),
  });
  return [{ name: linkName, stop }, ...sockets, duties];
}
