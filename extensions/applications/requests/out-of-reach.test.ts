// What a result says about the links that Minos could not read or break.
import { expect, test } from "vitest";
import { setupWarningsOf } from "../../../checker/index.js";
import { endNs, judged, run } from "../../../checker/testing/changed-runs.js";
import { requestKindSeen } from "./events.js";
import { linkOutOfReach, linksChecker } from "./out-of-reach.js";

test("each link that is out of reach gets one warning with its reason, and the run stays valid", () => {
  const seen = { link: "api>db", moment: "request" } as const;
  const events = [
    linkOutOfReach.of({ caller: "api", server: "cache", why: "unix-socket" }),
    requestKindSeen.of({ ...seen, kind: "encrypted request 1", unreadable: "encrypted" }),
    requestKindSeen.of({ ...seen, kind: "encrypted request 2", unreadable: "encrypted" }),
    requestKindSeen.of({ ...seen, link: "api>queue", kind: "LPUSH jobs" }),
  ].map((event) => ({ ...event, time: 10 * endNs }));

  const verdict = judged({ events: [...run.events, ...events], others: [linksChecker] });

  expect(verdict.valid).toBe(true);
  expect(setupWarningsOf(verdict).map((warning) => warning.split(";")[0])).toEqual([
    "Minos cannot break the requests from api to cache, because they go through a Unix socket",
    "Minos cannot read the requests from api to db, because they are encrypted",
  ]);
});
