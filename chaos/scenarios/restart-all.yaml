description: kill all replicas at once and restart them
order: random
gap: 3s-6s
leaderChance: 100%
faults:
  - { fault: restart-all, weight: 3 }
  - { fault: kill, weight: 1, extra: true }
