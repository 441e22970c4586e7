// The errors that writes to etcd got. errors.systems.nightly.test.ts provokes each of them.
import { timedOut, type KnownError } from "../../cluster/index.js";

export const errors: readonly KnownError[] = [
  {
    name: "no connection",
    pattern: /UNAVAILABLE: No connection established|^connect ECONNREFUSED/,
    outcome: "fail",
    evidence:
      "A member was killed between two writes. The client had no connection for the second one, which took no effect.",
  },
  {
    name: timedOut,
    pattern: /DEADLINE_EXCEEDED|context deadline exceeded/,
    outcome: "info",
    evidence: "A follower that heard no other member passed a write on. The client gave up, and the write took effect.",
  },
  {
    name: "request timed out",
    pattern: /etcdserver: request timed out/,
    outcome: "info",
    evidence: "A follower that heard no other member passed a write on. It gave up, and the write took effect.",
  },
  {
    name: "connection lost",
    pattern: /Connection dropped|ECONNRESET|EPIPE|RST_STREAM|Call cancelled/,
    outcome: "info",
    evidence: "A follower was killed after it had passed a write on. The write took effect.",
  },
];
