import t from 'tap';
import { checkRanges } from '../members/status/findings.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { folderToStart, wantedFor } from './wanted.ts';

void t.test('up and doctor warn about a Service CIDR that has no address for kube-dns', (t) => {
  const dir = t.testdir({
    'small.yaml': 'network: {serviceCidr: 10.96.0.0/29}',
    'dual.yaml': 'network: {serviceCidr: "10.96.0.0/16,fd00:10:96::/125"}',
    'enough.yaml': 'network: {serviceCidr: 10.96.0.0/28}',
    'no-nodes.yaml': 'network: {serviceCidr: 10.96.0.0/29}\nnodes: {count: 0}',
  });
  const wanted = (name: string) => {
    const options = { file: `${dir}/${name}.yaml` };
    const place = folderToStart(options);
    return wantedFor(options, place, place.folder);
  };
  t.match(wanted('small').notes.join(), /10\.96\.0\.0\/29.* kube-dns.* \/28 or a larger.*kuorum reset/);
  t.match(wanted('dual').notes.join(), /\(fd00:10:96::\/125\).* \/124 or a larger/);
  t.strictSame(wanted('enough').notes, []);
  t.strictSame(wanted('no-nodes').notes, []);
  t.match(JSON.stringify(checkRanges(layoutOf(wanted('small').config))), /"warning".*kube-dns/);
  t.end();
});
