/**
 * A tab keeps its session key in memory, because browsers would send a cookie to every port of this machine, and so to
 * other programs. The key is in sessionStorage only during a reload. A new tab asks
 * the other tabs for the key.
 */
const storageName = 'kuorum-key';
const channelName = 'kuorum';
const timeoutMs = 400;

/** Saves the key in sessionStorage when the page unloads, so that it survives a reload. */
export function keepForReload(key: () => string): void {
  addEventListener('pagehide', () => {
    if (key() !== '') sessionStorage.setItem(storageName, key());
  });
  // the browser restored the page without a reload, so the key is still in memory
  addEventListener('pageshow', () => sessionStorage.removeItem(storageName));
}

export function keyFromReload(): string | undefined {
  const key = sessionStorage.getItem(storageName) ?? undefined;
  sessionStorage.removeItem(storageName);
  return key;
}

const question = 'who has a key?';
const channel = new BroadcastChannel(channelName);

/** Sends the key to new tabs that ask for it. Only pages of this origin can ask. */
export function shareKey(key: () => string): void {
  channel.addEventListener('message', ({ data }: MessageEvent<unknown>) => {
    if (data === question && key() !== '') channel.postMessage({ key: key() });
  });
}

export function keyOfOtherTab(): Promise<string | undefined> {
  return new Promise((resolve) => {
    const listen = ({ data }: MessageEvent<{ key?: string }>): void => {
      if (typeof data.key === 'string') give(data.key);
    };
    const give = (key?: string): void => {
      channel.removeEventListener('message', listen);
      resolve(key);
    };
    channel.addEventListener('message', listen);
    channel.postMessage(question);
    setTimeout(give, timeoutMs);
  });
}
