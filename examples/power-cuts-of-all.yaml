# 50 power cuts of all nodes, which write snapshots most of the time.
#   minos run --plan examples/power-cuts-of-all.yaml
name: power-cuts-of-all
nodes: 3
workload: set
settings: snapshot-every=5,piece-entries=2
rate_per_s: 300
time_limit_ms: 310000
operation_timeout_ms: 1000
nemesis:
  faults:
    - { kind: power-cut, at_ms: 5000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 11000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 17000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 23000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 29000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 35000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 41000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 47000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 53000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 59000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 65000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 71000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 77000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 83000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 89000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 95000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 101000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 107000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 113000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 119000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 125000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 131000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 137000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 143000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 149000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 155000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 161000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 167000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 173000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 179000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 185000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 191000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 197000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 203000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 209000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 215000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 221000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 227000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 233000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 239000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 245000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 251000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 257000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 263000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 269000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 275000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 281000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 287000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 293000, for_ms: 50, glitch: true, target: { by: all } }
    - { kind: power-cut, at_ms: 299000, for_ms: 50, glitch: true, target: { by: all } }
