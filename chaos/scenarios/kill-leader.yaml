description: repeatedly kill the leader
order: random
gap: 2s-4s
faults:
  - fault: kill
    target: leader
