/** Returns a line for each note with the names of its nodes: `node-1, node-2: containers are simulated, …` */
export function nodeNotes(nodes: readonly { readonly name: string; readonly note?: string | null }[]): string[] {
  const byNote = new Map<string, string[]>();
  for (const { name, note } of nodes) if (note) byNote.getOrInsert(note, []).push(name);
  return [...byNote].map(([note, names]) => `${names.join(', ')}: ${note}`);
}
