# The symptoms of published bugs (docs/hunt.md#known-bugs). The last version of a range is the last that we checked.

# A broker logs nothing when it takes a late request for a new one, so this entry can only say "possibly".
- title: "KAFKA-17754: a late request of one transaction takes effect in the next"
  link: https://issues.apache.org/jira/browse/KAFKA-17754
  system: kafka
  versions: [3.8..4.4]
  settings: [transaction_protocol=v1]
  classes:
    [
      lost write,
      read of a failed write,
      torn transaction,
      processed twice,
      never processed,
      offset went back,
      lost offset,
    ]
