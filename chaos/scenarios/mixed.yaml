description: all faults of replicas that need no root, sometimes two at a time
order: random
gap: 1s-4s
leaderChance: 50%
overlapChance: 25%
faults:
  - { fault: kill, weight: 10 }
  - { fault: stop, weight: 3 }
  - { fault: pause, weight: 6 }
  - { fault: crash-at, weight: 4 }
  - { fault: partition, weight: 6 }
  - { fault: deaf, weight: 4 }
  - { fault: mute, weight: 4 }
  - { fault: split, weight: 4 }
  - { fault: no-link, weight: 4 }
  - { fault: slow-link, weight: 3 }
  - { fault: reset-links, weight: 3 }
  - { fault: slow-disk, weight: 4 }
  - { fault: failing-disk, weight: 3 }
  - { fault: full-disk, weight: 3 }
  - { fault: torn-log, weight: 2 }
  - { fault: flipped-log, weight: 2 }
  - { fault: flipped-snapshot, weight: 2 }
  - { fault: torn-snapshot, weight: 2 }
  - { fault: compact, weight: 2 }
  - { fault: defrag, weight: 1 }
  - { fault: crash-in-compact, weight: 3 }
  - { fault: crash-in-defrag, weight: 3 }
  - { fault: damage, weight: 2 }
  - { fault: overload, weight: 2 }
  - { fault: clock-jump, weight: 4 }
  - { fault: restart-all, weight: 2 }
  - { fault: replace, weight: 2 }
