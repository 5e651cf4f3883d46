export interface SubordinateLine {
  /** the user's name or uid */
  readonly name: string;
  readonly first: number;
  readonly count: number;
}

/** Reads the lines of /etc/subuid or /etc/subgid, such as `ann:100000:65536`. */
export const subordinateLines = (text: string): SubordinateLine[] =>
  text.split('\n').flatMap((line) => {
    const [name = '', first, count] = line.trim().split(':');
    return Number(count) > 0 ? [{ name, first: Number(first), count: Number(count) }] : [];
  });
