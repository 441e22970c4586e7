# yaml-language-server: $schema=../docs/schemas/campaign.schema.json
# Four workloads under six presets, plus the canary; see docs/hunt.md#campaigns.
# Add `--on docker` to run in containers.
name: nightly
plan:
  system: store
  on: local
  time_limit_ms: 20s
matrix:
  workload: [register, cas-contention, set, counter]
  nemesis: [gentle, partitions, crashes, links, standard, brutal]
  seed: 1
canary: true
