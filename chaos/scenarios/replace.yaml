description: delete the data of a replica and replace it with a new member
order: random
gap: 2s-4s
leaderChance: 50%
faults:
  - { fault: replace, weight: 3 }
  - { fault: kill, weight: 1, extra: true }
