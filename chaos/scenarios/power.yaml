description: cut the power of one replica or all, which then lose what they have not synced (Linux, as root)
order: random
gap: 1s-3s
leaderChance: 50%
overlapChance: 30%
faults:
  - { fault: power-cut, weight: 3 }
  - { fault: power-cut-all, weight: 3 }
  - { fault: compact, weight: 1, extra: true }
  - { fault: defrag, weight: 1, extra: true }
  - { fault: partition, weight: 1, extra: true }
