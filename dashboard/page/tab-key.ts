/**
 * A tab keeps its session key in memory. A cookie would leak it to other programs, because browsers send cookies to
 * every port of a host. The key is in sessionStorage only during a reload. A new tab asks the other tabs for the key.
 */
const storageName = 'kuorum-key';
const channelName = 'kuorum';
const timeoutMs = 400;

/** Saves the key in sessionStorage when the page unloads, so that it survives a reload. */
export function keepForReload(key: () => string): void {
  addEventListener('pagehide', () => {
    if (key() !== '') sessionStorage.setItem(storageName, key());
  });
  // if the browser restores the page from its back/forward cache, the key is still in memory: drop the stored copy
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
