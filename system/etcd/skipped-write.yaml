# Makes etcd 3.5.0 to 3.5.2 skip a write; README.md says how. Each kill waits until the followers
# are back, so the load lasts longer than its time limit.
name: skipped-write
system: etcd
settings: commits=forced
rate_per_s: 150
concurrency: 15
keys: 16
time_limit_ms: 60s
operation_timeout_ms: 3s
workload: { name: register, options: { read_share: 0.1, cas_share: 0, small_domain_share: 0, burst: 1 } }
faults:
  - { composition: crash-loop, target: { by: followers, group: 0 }, at_ms: 1000, on_ms: 1, off_ms: 300, times: 60 }
