import { join } from 'node:path';
import { systemClock } from '../../base/clock.ts';
import { print, notice } from '../../base/print.ts';
import { findingText } from '../../base/system/finding.ts';
import { helloName } from '../../node/images/hello/hello-image.ts';
import { ImageError } from '../../node/images/image-error.ts';
import type { NamedImage } from '../../node/images/image-records.ts';
import { ImageStore, type LoadOptions, type StoredImage } from '../../node/images/image-store.ts';
import { imagesFolder, imagesFolderFault } from '../../node/images/images-folder.ts';
import { pullsUnderWay } from '../../node/images/pull-progress.ts';
import { nameOf as fullNameOf, parseReference } from '../../node/images/reference.ts';
import { sizeText } from '../../node/images/size-text.ts';
import { UserError, throwUserError } from '../../base/user-error.ts';
import { alignColumns } from '../../base/text/align-columns.ts';
import { counted } from '../../base/text/counted.ts';
import { isSudo, linkedClusters, refuseRootAt } from '../../cluster/files.ts';
import { type ImageSource, openSource } from './image-source.ts';
import { pullLine, shortName } from '../status/image-text.ts';
import { ProgressLine } from '../progress-line.ts';
import { wantsJson } from '../wants-json.ts';

const shortId = (id: string): string => id.replace('sha256:', '').slice(0, 12);
const nameOf = ({ names, id }: NamedImage): string => names.map(shortName).join(', ') || shortId(id);

function warnAboutSudo(): void {
  if (!isSudo()) return;
  notice(
    `with sudo, images go to root's store in ${imagesFolder()}. For a cluster that runs without sudo, run this command without sudo`,
  );
}

/** Opens the image store, and shows its errors to the user without a stack trace. */
async function withStore<T>(work: (store: ImageStore) => Promise<T>): Promise<T> {
  if (process.platform !== 'linux') {
    throw new UserError(
      'images are for real containers, which need Linux. Pods on this machine are simulated and need no images',
    );
  }
  // `sudo -E` keeps KUORUM_IMAGES, which may name the user's own store
  refuseRootAt(join(imagesFolder(), 'blobs'), `the image store ${imagesFolder()}`);
  try {
    const store = await ImageStore.open(imagesFolder()).catch((error: unknown) => {
      const fault = imagesFolderFault();
      throw fault === undefined ? error : new UserError(findingText(fault));
    });
    return await work(store);
  } catch (error) {
    if (error instanceof ImageError) throw new UserError(error.message, 1, { cause: error });
    throw error;
  }
}

function warnAboutOwnership({ keepsOwnership }: ImageStore): void {
  if (keepsOwnership) return;
  process.stderr.write(
    'All files in images will belong to root, because you have no subordinate user ids. To change that, install uidmap, add yourself to /etc/subuid and /etc/subgid, and load or pull the images again\n',
  );
}

async function loadInto(store: ImageStore, { content, name, done }: ImageSource): Promise<StoredImage[]> {
  const loading = store.load(content, name);
  if (typeof content !== 'string') loading.catch(() => content.destroy());
  // if both the exporting program (such as `docker save`) and the load fail, report the program's error
  const [loaded, saved] = await Promise.allSettled([loading, done]);
  if (saved.status === 'rejected') throw saved.reason;
  if (loaded.status === 'rejected') throw loaded.reason;
  for (const image of loaded.value) print(`Loaded ${nameOf(image)} (${sizeText(image.sizeBytes)})`);
  return loaded.value;
}

/** `kuorum image load` */
export async function load(sources: readonly string[]): Promise<void> {
  const clusters = linkedClusters(notice);
  await withStore(async (store) => {
    warnAboutOwnership(store);
    warnAboutSudo();
    for (const text of sources) {
      const source = await openSource(text);
      if (clusters.length === 0) await loadInto(store, source);
      else await (await import('./share-image.ts')).loadAndShare(clusters, source, (file) => loadInto(store, file));
    }
  });
}

/** Loads an image archive that another machine sends to standard input. `name` may be '', and `options` is JSON. */
export async function loadShared(name: string, options = '{}'): Promise<void> {
  await withStore((store) => store.load(process.stdin, name || undefined, JSON.parse(options) as LoadOptions));
}

async function stopSharing(images: readonly NamedImage[]): Promise<void> {
  const clusters = linkedClusters(notice);
  if (clusters.length > 0) (await import('./share-image.ts')).stopSharing(clusters, images);
}

/** Shows the progress of a pull in one line of the terminal. The returned function clears that line. */
function showProgress(name: string): () => void {
  const progress = new ProgressLine(process.stderr);
  if (!progress.isShown) return () => {};
  const full = fullNameOf(parseReference(name));
  let isOver = false;
  const draw = async (): Promise<void> => {
    const pull = (await pullsUnderWay(imagesFolder())).find((each) => each.name === full);
    if (pull !== undefined && !isOver) progress.draw(pullLine(pull));
  };
  const stop = systemClock.every(500, () => void draw());
  return () => {
    isOver = true;
    stop();
    progress.draw('');
  };
}

/** `kuorum image pull` */
export async function pull(names: readonly string[]): Promise<void> {
  await withStore(async (store) => {
    warnAboutOwnership(store);
    warnAboutSudo();
    for (const name of names) {
      const stop = showProgress(name);
      const image = await store.pull(name, undefined, { isForced: true }).finally(stop);
      print(`Pulled ${name} (${sizeText(image.sizeBytes)})`);
    }
  });
}

/** `kuorum image list` */
export async function list(output: string | undefined): Promise<void> {
  const isJson = wantsJson(output);
  const images = await withStore(async (store) => {
    const all = await store.list();
    for (const image of await store.damaged()) {
      notice(
        `the image ${nameOf(image)} is damaged: ${image.path} is missing, incomplete or changed, or was unpacked without subordinate ids. Load or pull the image again`,
      );
    }
    return all;
  });
  if (isJson) {
    print(JSON.stringify(images, ['id', 'names', 'digests', 'sizeBytes', 'isInUse'], 2));
    return;
  }
  const rows = images.flatMap(({ id, names, sizeBytes, isInUse }) =>
    (names.length > 0 ? names : ['<none>']).map((name) => [
      shortName(name),
      shortId(id),
      sizeText(sizeBytes),
      isInUse ? 'yes' : 'no',
    ]),
  );
  rows.sort(([a = ''], [b = '']) => (a < b ? -1 : 1));
  for (const line of alignColumns([['NAME', 'ID', 'SIZE', 'IN USE'], ...rows])) print(line);
}

/** `kuorum image remove` */
export async function remove(references: readonly string[]): Promise<void> {
  await withStore(async (store) => {
    // find all images first, because removing one also removes its other names, which later arguments may use
    const find = async (reference: string): Promise<NamedImage> =>
      (await store.find(reference)) ?? throwUserError(`no image ${reference}; kuorum image list shows all images`);
    const images = await Promise.all(references.map(find));
    for (const [i, image] of images.entries()) {
      if (images.findIndex((other) => other.id === image.id) < i) continue;
      if (image.names.includes(helloName)) {
        print(`Kept ${helloName}, because it is built in`);
        continue;
      }
      await store.remove(image.id);
      await stopSharing([image]);
      print(`Removed ${nameOf(image)}`);
    }
  });
}

/** `kuorum image prune` */
export async function prune({ all = false }: { all?: boolean }): Promise<void> {
  await withStore(async (store) => {
    const before = await store.usedBytes();
    const pruned = await store.prune({ all });
    await stopSharing(pruned);
    for (const image of pruned) print(`Removed ${nameOf(image)}`);
    const freed = Math.max(0, before - (await store.usedBytes()));
    print(`Removed ${counted(pruned.length, 'image')}, which frees ${sizeText(freed)}`);
  });
}
