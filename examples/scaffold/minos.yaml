# What the commands of Minos test when you start them in this folder.
# An option on the command line overrides its field. docs/plans.md lists the fields.
system: ./system.mts # relative to the current folder
nodes: 3
replication: 3
rate_per_s: 100
# Without the following fields, a run takes its defaults, and a hunt tries everything.
# workload: register
# nemesis: gentle
