description: kill, stop, pause and cut off replicas, mostly the leader
order: random
gap: 2s-4s
leaderChance: 80%
faults:
  - { fault: kill, weight: 4 }
  - { fault: stop, weight: 1 }
  - { fault: pause, weight: 2 }
  - { fault: partition, weight: 2 }
