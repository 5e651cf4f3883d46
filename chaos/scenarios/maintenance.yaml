description: compact and defragment, and crash in the middle of both
order: random
gap: 1s-3s
leaderChance: 50%
overlapChance: 20%
faults:
  - { fault: compact, weight: 2 }
  - { fault: defrag, weight: 1 }
  - { fault: crash-in-compact, weight: 3 }
  - { fault: crash-in-defrag, weight: 3 }
