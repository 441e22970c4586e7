// The errors that a send to Kafka can get. errors.systems.nightly.test.ts provokes each.
// The patterns use the names that kafkajs gives to error codes. They are anchored, so that they do not match the longer
// errors of a producer that retries, whose earlier attempts may have taken effect.
import type { KnownError } from "../../cluster/index.js";

export const errors: readonly KnownError[] = [
  {
    name: "follower",
    pattern: /^not sent: NOT_LEADER_FOR_PARTITION$/,
    outcome: "fail",
    evidence: "A follower refused to name the end of the log, so the client did not send the record.",
  },
  {
    name: "not enough replicas",
    pattern: /^NOT_ENOUGH_REPLICAS$/,
    outcome: "fail",
    evidence: "Both followers had stopped. The record was not in the log when they were back.",
  },
  {
    name: "request timed out",
    pattern: /^REQUEST_TIMED_OUT$/,
    outcome: "info",
    evidence: "The leader waited in vain for a paused follower. The record was in the log.",
  },
  {
    name: "no longer the leader",
    pattern: /^NOT_LEADER_FOR_PARTITION$/,
    outcome: "info",
    evidence:
      "A leader was replaced while a send waited for its followers. It had appended the record, so the next leader may have it.",
  },
];
