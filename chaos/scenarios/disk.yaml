description: make disks slow, failing or full
order: random
gap: 1.5s-4s
leaderChance: 60%
overlapChance: 20%
faults:
  - { fault: slow-disk, weight: 4 }
  - { fault: failing-disk, weight: 3 }
  - { fault: full-disk, weight: 3 }
  - { fault: crash-at, weight: 2 }
