# What the commands of Minos test when you start them in this folder.
# An option on the command line overrides its field. docs/plans.md lists the fields.
system: ./system.mts # relative to the current folder
nodes: 3
replication: 3
workload: register # get, put and cas; `minos run --workload nothing` lists the others
keys: 5
rate_per_s: 100
nemesis: gentle # then standard, brutal, or kinds: kill,pause,partition
time_limit_ms: 20s
