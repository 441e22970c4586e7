// Shows what is concluded from the numbers that come out of the container: a rule counts as working
// only when what it dropped and what arrived are all that was sent. The numbers are made up;
// packet-probe.docker.nightly.test.ts has real ones.
import { expect, test } from "vitest";
import { judgePackets } from "./packet-probe.js";

const good = { ruleRefused: null, sent: 200, received: 90, dropped: 110 };

test("a rule whose counter and arrivals add up to what was sent works", () => {
  expect(judgePackets(good)).toEqual({
    works: true,
    detail: "tried in a container: of 200 packets 110 were dropped by the rule's counter and 90 arrived",
  });
});

test.each([
  ["drops nothing", { received: 200, dropped: 0 }],
  ["drops everything", { received: 0, dropped: 200 }],
  ["lets through what it counted as dropped", { received: 200, dropped: 110 }],
])("a rule that was taken and %s does not work", (_, numbers) => {
  expect(judgePackets({ ...good, ...numbers }).works).toBe(false);
});

test("a refusal quotes the kernel on one line", () => {
  const refused = judgePackets({ ...good, ruleRefused: "RULE_APPEND failed\n(No such file)" });
  expect(refused).toMatchObject({ reason: expect.stringMatching(/: RULE_APPEND failed \(No such file\)$/) });
});
