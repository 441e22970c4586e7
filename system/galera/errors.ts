// The errors of transactions in Galera. errors.systems.nightly.test.ts provokes each of them.
import { knownTimeOut, type KnownError } from "../../cluster/index.js";

/** MariaDB's error 1213, as its connector prints it. */
export const deadlock = /\bno: 1213,/;
/** The error for a deadlock that may really mean that the node has lost its peers (doubted-conflicts.ts). */
export const doubtedConflict = "doubted conflict";

export const errors: readonly KnownError[] = [
  // This entry must come first, because the cause of such an error is a deadlock, which the next entry would match.
  {
    name: doubtedConflict,
    pattern: new RegExp(doubtedConflict),
    outcome: "info",
    evidence:
      "A COMMIT got a deadlock (1213) after the members had changed. By Galera's source, it may stand for a lost connection.",
  },
  {
    name: "conflict",
    pattern: deadlock,
    outcome: "fail",
    evidence:
      "All nodes wrote one row at once, and the losers got a deadlock (1213). Their writes were absent afterwards.",
  },
  {
    name: "record changed",
    pattern: /\bno: 1020,/,
    outcome: "fail",
    evidence:
      "With innodb_snapshot_isolation=on, a row changed between a read and a write (1020). The transaction's writes were absent afterwards.",
  },
  {
    name: "not ready",
    pattern: /\bno: 1047,/,
    outcome: "fail",
    evidence: "A node was cut off and had noticed it (1047). The write was absent after the heal.",
  },
  {
    name: "commit failed",
    pattern: /\bno: 1180,/,
    outcome: "info",
    evidence: "A node lost its peers during a COMMIT (1180). It cannot know whether they got the write.",
  },
  {
    name: "connection lost",
    pattern: /socket has unexpectedly been closed|ECONNRESET|EPIPE/,
    outcome: "info",
    evidence: "A node was killed during a COMMIT. The client cannot know how far the write got.",
  },
  knownTimeOut("The links of a node stalled for 2 s during a COMMIT. The write stayed."),
];
