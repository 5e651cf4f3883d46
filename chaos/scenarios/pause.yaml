description: suspend replicas, so that they keep their connections but do not respond
order: random
gap: 1.5s-4s
leaderChance: 70%
overlapChance: 20%
faults:
  - fault: pause
