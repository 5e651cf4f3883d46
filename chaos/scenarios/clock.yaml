description: move the wall clock of a replica forward and back, by seconds or hours
order: random
gap: 1s-3s
leaderChance: 60%
overlapChance: 40%
faults:
  - { fault: clock-jump, weight: 4 }
  - { fault: kill, weight: 1, extra: true }
