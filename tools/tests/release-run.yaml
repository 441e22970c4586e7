# The run that `npm run nightly -- releases` makes with each release of Node.js.
on: local
nodes: 3
keys: 1
seed: 1
time_limit_ms: 20s
operation_timeout_ms: 5s
faults:
  - { kind: kill, target: { by: name, nodes: [n2] }, at_ms: 5000, for_ms: 1500, glitch: true }
  - { kind: pause, target: { by: name, nodes: [n3] }, at_ms: 12000, for_ms: 1500, glitch: true }
requirements: { max_runner_lag_ms: 10000 }
