description: kill, pause and partition in quick succession, as `npm test` does
order: random
gap: 600ms-1.2s
leaderChance: 80%
faults:
  - { fault: kill, weight: 3 }
  - { fault: pause, weight: 2 }
  - { fault: partition, weight: 2 }
  - { fault: mute, weight: 1 }
