description: corrupt the log and the snapshots of a stopped replica
order: random
gap: 1.5s-3s
leaderChance: 30%
faults:
  - { fault: torn-log, weight: 2 }
  - { fault: flipped-log, weight: 2 }
  - { fault: flipped-snapshot, weight: 2 }
  - { fault: torn-snapshot, weight: 2 }
  - { fault: damage, weight: 2 }
