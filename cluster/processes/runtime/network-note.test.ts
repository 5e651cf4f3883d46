import t from 'tap';
import { networkNote } from './network-note.ts';

void t.test('networkNote names the features that need nft or iptables, and the install command', (t) => {
  const noteWith = (...installed: string[]): string | undefined => networkNote((name) => installed.includes(name));
  t.equal(noteWith('nft'), undefined);
  t.equal(noteWith('iptables'), undefined);
  t.match(noteWith(), /^pods cannot reach addresses outside of the cluster, .* neither nft nor iptables .* nftables`$/);
  t.end();
});
