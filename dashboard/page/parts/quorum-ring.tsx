import type { ReplicaView } from '../../../diagnosis/model/replicas.ts';

const size = 190;
const radius = 62;

/**
 * Draws the replicas in a ring. A line joins the leader to each replica that is up and not cut off, and so counts
 * toward a majority.
 */
export function QuorumRing({ replicas }: { replicas: readonly ReplicaView[] }) {
  const places = replicas.map((replica, i) => {
    const angle = (i / replicas.length) * 2 * Math.PI - Math.PI / 2;
    const isUp = replica.term !== null && !replica.isCutOff;
    return { replica, isUp, x: size / 2 + radius * Math.cos(angle), y: size / 2 + radius * Math.sin(angle) };
  });
  const leader = places.find(({ replica }) => replica.role === 'leader');
  return (
    <svg
      class="ring"
      viewBox={`0 0 ${size} ${size}`}
      role="img"
      aria-label={`Leader: ${leader?.replica.name ?? 'none'}`}
    >
      {leader !== undefined &&
        places.map(
          ({ x, y, isUp, replica }) =>
            isUp && replica !== leader.replica && <line key={replica.name} x1={leader.x} y1={leader.y} x2={x} y2={y} />,
        )}
      {places.map(({ x, y, isUp, replica }) => (
        <g key={replica.name} class={isUp ? replica.role : 'gone'}>
          <circle cx={x} cy={y} r={replica === leader?.replica ? 19 : 15} />
          <text x={x} y={y + 5}>
            {replica.name.replace(/^\D+/, '')}
          </text>
        </g>
      ))}
    </svg>
  );
}
