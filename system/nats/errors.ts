// The errors that writes to NATS got. errors.systems.nightly.test.ts provokes each one.
import { knownTimeOut, type KnownError } from "../../cluster/index.js";

/** The error of an update that a server has refused for its revision, but that may have taken effect (register.ts). */
export const wrongRevision = "wrong last sequence";

/**
 * Whether JetStream has refused a request with one of these codes. The library of buckets may bring its own copy of the library of
 * JetStream, so the class of an error does not tell.
 */
export const isRefusal = (error: unknown, codes: readonly number[]): boolean =>
  error instanceof Error && "code" in error && codes.some((code) => code === error.code);

export const errors: readonly KnownError[] = [
  {
    name: "no responders",
    pattern: /no responders/,
    outcome: "fail",
    evidence:
      'The server knows no leader and drops the write. The library calls this "jetstream is not enabled". No such write existed after the other servers had returned.',
  },
  {
    name: wrongRevision,
    pattern: /^wrong last sequence/,
    outcome: "info",
    evidence:
      "Codes 10071 and 10164. A replaced leader refused an update, and the new leader carried it out. Minos records this error only if the next revision of the key holds the refused value.",
  },
  {
    name: "connection closed",
    pattern: /^connection closed/,
    outcome: "info",
    evidence: "A follower passed a write on, heard no answer, and was killed. The write took effect.",
  },
  knownTimeOut("A paused leader did not answer. The write took effect when it continued."),
];
