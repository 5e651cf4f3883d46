description: cut the network between replicas, in one or both directions
order: random
gap: 1s-4s
leaderChance: 60%
overlapChance: 30%
faults:
  - { fault: partition, weight: 6 }
  - { fault: deaf, weight: 4 }
  - { fault: mute, weight: 4 }
  - { fault: split, weight: 4 }
  - { fault: no-link, weight: 4 }
  - { fault: slow-link, weight: 3 }
  - { fault: reset-links, weight: 3 }
