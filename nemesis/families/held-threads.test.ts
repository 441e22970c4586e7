// Which clusters get the faults that aim at the protocols between peers.
import { expect, test } from "vitest";
import { drawn, limitsOf, unable } from "../testing/schedule-limits.js";

const hunt = { ...limitsOf(3, 3, 600_000), seed: 1, nemesis: "explore" };

test("replicated peers get held threads and late messages", () => {
  expect(drawn(hunt).map(({ kind }) => kind)).toEqual(expect.arrayContaining(["hold-threads", "late-messages"]));
});

test("services that are no peers get the same trials as if neither fault were possible", () => {
  const capabilities = { ...unable("hold-threads"), "late-messages": unable("late-messages")["late-messages"] };

  expect(drawn({ ...hunt, hasReplicatedPeers: false })).toEqual(drawn({ ...hunt, capabilities }));
});
