description: send far more calls than the cluster can answer, and check that it recovers
order: random
gap: 2s-4s
leaderChance: 50%
faults:
  - { fault: overload, weight: 3 }
  - { fault: compact, weight: 1, extra: true }
  - { fault: kill, weight: 1, extra: true }
