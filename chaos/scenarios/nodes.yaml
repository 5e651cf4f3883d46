description: cut the power and the network of nodes, kill their kubelets and suspend them, while real containers serve (Linux)
order: random
gap: 500ms-2s
leaderChance: 50%
faults:
  - { fault: node-power-cut, weight: 2 }
  - { fault: node-cut, weight: 2 }
  - { fault: kubelet-kill, weight: 2 }
  - { fault: node-pause, weight: 1 }
  - { fault: kill, weight: 1, extra: true }
