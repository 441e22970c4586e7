// The set-ups that were written without any knowledge of how Minos groups failures. Those rules have been tuned on them
// too, and bench/HUNTS.md says how many were exact before that.
import { anyFind, jar, orders, ordersWithSettings, planted, type SetUp } from "./set-ups.js";

const buffersOrders = planted(
  "buffers-orders",
  /(?:killed|took|stopped|restarted|power of) [^\n.]*\bapi\b|api went down|no request or call/,
  /(?:killed|took|stopped|restarted|power of) [^\n.]*\bapi\b/,
);
const locksWithoutExpiry = planted(
  "locks-without-expiry",
  /HSETNX|HDEL|before SELECT/,
  /HSETNX|HDEL|(?:killed|took|stopped|restarted|power of) [^\n.]*\b(?:worker|caller)/,
);

const repeatsInsert = planted("repeats-insert", /INSERT|Minos [^\n.]*\bdb\b/, /INSERT|\bdb\b/);
const renewsKey = planted("renews-key", /(?:every second (?:answer of|call to)|one caller to) the outside service/);

const ignoresSnapshotError = planted(
  "ignores-snapshot-error",
  /(?:EIO|ENOSPC|error) at write snapshot|"write snapshot[^"]*" of \w+ fail/,
);
const ignoresReadError = planted(
  "ignores-read-error",
  /(?:EIO|error) at (?:read|open) (?:log|snapshot)|"(?:read|open) (?:log[^"]*|snapshot)" of \w+ fail/,
);

const ignoresShortWrite = planted(
  "ignores-short-write",
  anyFind,
  /short\S* at write log|"write log[^"]*" of \w+ fail with [^,]*short/,
);

/** Each held-out set-up is named by a number, so that the results of the benchmark do not give its bugs away. */
export const heldOutSetUps: readonly SetUp[] = [
  orders("huey", buffersOrders, locksWithoutExpiry),
  ordersWithSettings("pgqueuer", ["PROMISE=exactly-once"], [repeatsInsert, renewsKey]),
  jar(ignoresSnapshotError, ignoresReadError),
  jar(ignoresShortWrite),
].map((setUp, index) => ({ ...setUp, name: `held-out-${index + 1}` }));
