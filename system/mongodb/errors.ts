// The errors that a write to MongoDB can get. errors.systems.nightly.test.ts provokes each.
// client.ts puts the name of the server's error code before the message.
import { knownTimeOut, type KnownError } from "../../cluster/index.js";

export const errors: readonly KnownError[] = [
  {
    name: "not primary",
    // The pattern includes the message, so that it does not match a primary that steps down during a write. That error
    // has the same code, and its write may take effect.
    pattern: /^NotWritablePrimary: (?:not primary|cannot satisfy linearizable read concern on non-primary node)$/,
    outcome: "fail",
    evidence: "A secondary refused the command. The primary did not have the write afterwards.",
  },
  {
    name: "write concern",
    pattern: /^WriteConcernError:/,
    outcome: "info",
    evidence: "A primary stepped down while a write waited for its paused secondaries. The write took effect.",
  },
  knownTimeOut("A primary heard nothing from its paused secondaries in time. The write took effect."),
];
