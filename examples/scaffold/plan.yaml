# The workload and the faults. docs/plans.md lists all fields; flags of `minos run` override them.
name: toy
system: ./system.mts # relative to the current folder
nodes: 3
replication: 3
workload: register # get, put and cas; `minos run --workload nothing` lists the others
keys: 5
rate_per_s: 100
nemesis: gentle # then standard, brutal, or kinds: kill,pause,partition
time_limit_ms: 20s
