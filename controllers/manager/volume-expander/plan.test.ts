import t from 'tap';
import { expanderOf } from './plan.ts';

void t.test('expanderOf returns the CSI driver that replaced an in-tree plugin', (t) => {
  t.match(expanderOf({ spec: { awsElasticBlockStore: { volumeID: 'v' } } }), {
    driver: 'ebs.csi.aws.com',
    message: /^CSI migration enabled for kubernetes\.io\/aws-ebs/,
  });
  for (const spec of [{ csi: { driver: 'disks', volumeHandle: 'v' } }, { nfs: { server: 's', path: '/' } }])
    t.strictSame(expanderOf({ spec }), { message: 'waiting for an external controller to expand this PVC' });
  t.end();
});
