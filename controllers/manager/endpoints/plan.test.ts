import t from 'tap';
import { shuffled } from '../../../base/testing/shuffled.ts';
import { desiredEndpoints } from './plan.ts';

void t.test('the Endpoints of pods that share their node’s address do not depend on the pods’ order', async (t) => {
  const service = { metadata: { name: 'web' }, spec: { ports: [{ port: 80, targetPort: 80 }] } };
  const pods = ['a', 'b', 'c', 'd', 'e'].map((name, i) => ({
    metadata: { name, uid: name },
    spec: { hostNetwork: true, containers: [] },
    status: { podIP: `192.0.2.${i % 2}`, podIPs: [{ ip: `192.0.2.${i % 2}` }] },
  }));
  for (let seed = 1; seed <= 10; seed++) {
    const [subset] = desiredEndpoints(service, shuffled(pods, seed), undefined).subsets ?? [];
    t.equal(subset?.notReadyAddresses?.map(({ targetRef }) => targetRef?.name).join(), 'a,c,e,b,d', `seed ${seed}`);
  }
});
