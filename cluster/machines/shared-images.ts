/**
 * `kuorum image load` keeps the archive in the cluster's folder, and the other machines fetch it from there: at once,
 * or when they next connect. They keep it too, so they can pass it on. For each image name, the last load wins.
 */
import { once } from 'node:events';
import { createReadStream, createWriteStream, renameSync, rmSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { systemClock } from '../../base/clock.ts';
import { isMissing } from '../../base/files/is-missing.ts';
import { makeFolderSync } from '../../base/files/make-folder.ts';
import { messageOf } from '../../base/message-of.ts';
import { syncToDisk, writeWholeSync } from '../../base/files/write-whole.ts';
import { spawn } from '../../base/system/spawn.ts';
import { linkFileOf, otherMachines, readLinkFile, type Machine } from '../state/config/machine-table.ts';
import type { LoadOptions } from '../../node/images/image-store.ts';
import { abandonedIn } from '../../node/images/leftovers.ts';
import { readNames } from '../state/folders/folder-content.ts';
import type { Layout } from '../state/layout/layout.ts';
import { ownProgram } from '../../base/own-program.ts';
import { newSecret } from '../link/identity.ts';
import { checked, isCount, isKey, list, object, optional, text } from '../link/shapes.ts';
import { answeringMachines } from '../processes/other-machines.ts';
import type { Host } from './admission.ts';
import { askLink } from '../link/ask-link.ts';

export interface Archive {
  readonly id: string;
  /** the image names that were not replaced or removed since; an image without a name is listed by its id */
  readonly names: readonly string[];
  /** the image name that the user gave, if it differs from the name in the archive; otherwise '' */
  readonly alias: string;
  /** the name of the file that the user loaded; absent if an older version made the archive */
  readonly fileName?: string;
  readonly atMs: number;
}

const archivesMax = 1000;
const isArchives = list(
  object<Archive>({
    id: isKey,
    names: list(text(/^\S{1,400}$/), 1000),
    alias: text(/^(\w\S{0,400})?$/),
    fileName: optional(text(/^[^/]{1,400}$/)),
    atMs: isCount,
  }),
  archivesMax,
);
const listMs = 30_000;
const askAgainMs = 300_000;
const afterLossMs = 10_000;
const loadMs = 1_800_000;

const folderOf = ({ dataDir }: Layout): string => linkFileOf(dataDir, 'images');
const fileOf = (layout: Layout, id: string, ending: 'tar' | 'json'): string =>
  join(folderOf(layout), `${id}.${ending}`);
/** The file that records when each image name was last loaded. */
const loadedFileOf = ({ dataDir }: Layout): string => linkFileOf(dataDir, 'loaded-images.json');
const loadedAt = (layout: Layout): Map<string, number> =>
  new Map(readLinkFile<[string, number][]>(loadedFileOf(layout)));

export const archivesOf = (layout: Layout): Archive[] =>
  readNames(folderOf(layout))
    .filter((name) => name.endsWith('.json'))
    .flatMap((name) => readLinkFile<Archive>(join(folderOf(layout), name)) ?? []);

/** The archives that other machines may fetch. */
export const offeredArchives = (layout: Layout): Archive[] =>
  archivesOf(layout)
    .sort((a, b) => b.atMs - a.atMs)
    .slice(0, archivesMax);

/** Removes these image names from the archives loaded up to `upToMs`, and deletes archives with no name left. */
export function forgetArchives(layout: Layout, forgotten: readonly string[], upToMs = Infinity): void {
  for (const archive of archivesOf(layout).filter(({ atMs }) => atMs <= upToMs)) {
    const names = archive.names.filter((name) => !forgotten.includes(name));
    const record = fileOf(layout, archive.id, 'json');
    if (names.length === 0)
      for (const file of [record, fileOf(layout, archive.id, 'tar')]) rmSync(file, { force: true });
    else if (names.length < archive.names.length) writeWholeSync(record, JSON.stringify({ ...archive, names }));
  }
}

function noteLoaded(layout: Layout, { names, atMs }: Archive): void {
  forgetArchives(layout, names, atMs);
  const loaded = loadedAt(layout);
  for (const name of names) loaded.set(name, Math.max(atMs, loaded.get(name) ?? 0));
  writeWholeSync(loadedFileOf(layout), JSON.stringify([...loaded]));
}

const newerThan = (layout: Layout, { atMs }: Archive): string[] =>
  [...loadedAt(layout)].flatMap(([name, loadedMs]) => (loadedMs > atMs ? name : []));

/** Lets `write` make and sync the archive's file. Also deletes the files that killed processes have left. */
async function keepArchive(layout: Layout, archive: Archive, write: (file: string) => Promise<void>): Promise<void> {
  makeFolderSync(folderOf(layout), 0o700);
  for (const name of await abandonedIn(folderOf(layout), loadMs)) {
    const path = join(folderOf(layout), name);
    if (isMissing(path.replace(/\.tar$/, '.json'))) rmSync(path, { force: true });
  }
  // write to a temporary name, because this machine may already serve the archive, with fewer of its image names
  const part = fileOf(layout, newSecret(), 'tar');
  try {
    await write(part);
    const newer = newerThan(layout, archive);
    const names = archive.names.filter((name) => !newer.includes(name));
    if (names.length === 0) return;
    noteLoaded(layout, archive);
    renameSync(part, fileOf(layout, archive.id, 'tar'));
    writeWholeSync(fileOf(layout, archive.id, 'json'), JSON.stringify({ ...archive, names }));
  } finally {
    rmSync(part, { force: true });
  }
}

/**
 * After this machine has loaded an archive, tells the other machines to fetch it. Resolves with a status line for each
 * other machine that runs nodes.
 */
export async function shareArchive(
  layout: Layout,
  file: string,
  names: readonly string[],
  alias = '',
): Promise<string[]> {
  const before = loadedAt(layout);
  // choose a time after all known loads of these names, even if this machine's clock is behind
  const atMs = Math.max(systemClock.nowMs(), ...names.map((name) => (before.get(name) ?? 0) + 1));
  const archive = { id: newSecret(), names, alias, fileName: basename(file), atMs };
  await keepArchive(layout, archive, (copy) => copyFile(file, copy).then(() => syncToDisk(copy)));
  const answering = answeringMachines(layout);
  const tell = async (machine: Machine): Promise<string> => {
    if (!answering.includes(machine.key)) return `${machine.name} gets it when it next connects`;
    return askLink(layout, machine, { service: 'fetch-images' }, loadMs).then(
      () => `${machine.name} has it too`,
      (error: unknown) => `${machine.name} may not have it: ${messageOf(error)}`,
    );
  };
  return Promise.all(
    otherMachines(layout.config.machines)
      .filter(({ nodes }) => nodes.length > 0)
      .map(tell),
  );
}

export function sendArchive(layout: Layout, socket: Socket, id: unknown): void {
  if (isKey(id)) pipeline(createReadStream(fileOf(layout, id, 'tar')), socket.resume()).catch(() => {});
  else socket.destroy();
}

/** Unpacks an archive in a child process, so that this process's heartbeats to other machines are not delayed. */
async function load(archive: string, { alias, fileName }: Archive, except: readonly string[]): Promise<void> {
  const options = JSON.stringify({ fileName, except } satisfies LoadOptions);
  const { file, flags } = ownProgram();
  const child = spawn(process.execPath, [...flags, file, 'image', 'load-shared', alias, options], {
    stdio: ['pipe', 'ignore', 'pipe'],
  });
  let stderrTail = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (stderrTail = (stderrTail + text).slice(-2000)));
  pipeline(createReadStream(archive), child.stdin).catch(() => {}); // the child process reports a truncated archive
  const [code] = await once(child, 'close');
  if (code !== 0)
    throw new Error(
      stderrTail
        .trim()
        .split('\n')
        .pop()
        ?.replace(/^kuorum: /, ''),
    );
}

/** Fetches the archives of other machines, one after another. */
export class ImageFetcher {
  readonly #host: Host;
  /** when to ask each machine again, by its key */
  readonly #askAtMs = new Map<string, number>();
  #lostAtMs = -Infinity;
  #last: Promise<unknown> = Promise.resolve();

  constructor(host: Host) {
    this.#host = host;
  }

  /** Asks each machine when it connects, and then at intervals, because it may get archives from other machines. */
  async follow(): Promise<void> {
    const { link } = this.#host;
    const followOne = async (machine: Machine): Promise<void> => {
      if (!link.isUp(machine)) this.#forget(machine);
      else if ((this.#askAtMs.get(machine.key) ?? 0) <= systemClock.monotonicMs()) await this.fetchFrom(machine);
    };
    await Promise.all(otherMachines(link.table).map(followOne));
  }

  /** A machine that is gone may have given its last archive only to the others, so they are asked often for a while. */
  #forget({ key }: Machine): void {
    if (!this.#askAtMs.delete(key)) return;
    this.#lostAtMs = systemClock.monotonicMs();
    for (const other of this.#askAtMs.keys()) this.#askAtMs.set(other, 0);
  }

  fetchFrom(machine: Machine): Promise<void> {
    const fetching = this.#last.then(() => this.#fetch(machine));
    this.#last = fetching.catch(() => {});
    return fetching;
  }

  async #fetch(machine: Machine): Promise<void> {
    const { link, layout } = this.#host;
    if (layout().nodes.length === 0) return;
    this.#askAtMs.set(machine.key, 0); // so that `follow` asks again if this call fails
    const archives = checked(isArchives, await link.call(machine, { service: 'images' }, listMs));
    const nowMs = systemClock.monotonicMs();
    this.#askAtMs.set(machine.key, nowMs + (nowMs - this.#lostAtMs < askAgainMs ? afterLossMs : askAgainMs));
    let fault: Error | undefined;
    for (const archive of archives.toSorted((a, b) => a.atMs - b.atMs)) {
      const loaded = loadedAt(layout());
      if (archive.names.every((name) => (loaded.get(name) ?? 0) >= archive.atMs)) continue;
      try {
        await keepArchive(layout(), archive, async (file) => {
          const stream = await link.open(machine, { service: 'image', id: archive.id });
          await pipeline(stream, createWriteStream(file, { flush: true })).finally(() => stream.destroy());
          // the archive may contain older images of names that were loaded again since, even during the download
          await load(file, archive, newerThan(layout(), archive));
        });
        if (fault !== undefined) link.logFault(machine, fault);
        fault = undefined; // only the result of the newest archive matters to the caller
      } catch (error) {
        this.#askAtMs.set(machine.key, systemClock.monotonicMs() + askAgainMs);
        fault = new Error(`${archive.names.join(', ')}: ${messageOf(error)}`);
      }
    }
    if (fault !== undefined) throw fault;
  }
}
