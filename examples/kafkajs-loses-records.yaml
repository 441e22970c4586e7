# The idempotent producer of kafkajs 2.2.4 loses acknowledged records. system/kafka/README.md says how.
#   minos run --plan examples/kafkajs-loses-records.yaml --set producer=kafkajs-idempotent    a violation
#   minos run --plan examples/kafkajs-loses-records.yaml --set producer=kafkajs               valid
name: kafkajs-loses-records
system: kafka
rate_per_s: 60
time_limit_ms: 13000
# A send lets the leader wait for half of this time. So it gets an error during the pause, although it is in the log.
operation_timeout_ms: 2000
# The pause comes late, because new brokers on a slow machine need seconds for their first record.
faults:
  - { kind: pause, at_ms: 8000, for_ms: 1400, glitch: true, target: { by: follower, group: 0 } }
