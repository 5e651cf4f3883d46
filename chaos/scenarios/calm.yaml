description: inject no faults, as a baseline for the load
order: random
faults: []
