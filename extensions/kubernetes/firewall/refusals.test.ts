// Shows what the user hears of a refused connection, and which ends of a node it explains.
import { expect, test } from "vitest";
import { setupWarningsOf } from "../../../checker/index.js";
import { endingBy, endNs, judged, run } from "../../../checker/testing/changed-runs.js";
import { ClusterError, ExpectedExits, nodeName, SystemFailed, type ClusterEvent } from "../../../cluster/index.js";
import {
  connectionRefused,
  endByRefusal,
  refusalChecker,
  refusedConnection,
  withRefusals,
  type RefusedConnection,
} from "../../../docker/compose/index.js";
import type { Agent } from "../agent/agents.js";
import { Refusals } from "./refusals.js";

const refused: RefusedConnection = {
  from: "web-1",
  host: "db.example",
  address: "192.0.2.7",
  port: 5432,
  protocol: "tcp",
  consent: "host:db.example:5432",
};

test("a refusal is told once, under the name that the manifests have for its address", async () => {
  const ask = async (query: string, name: string) =>
    query === "nameAt" ? null : name === "db.example" ? [refused.address] : [];
  const resolver = { ask } as unknown as Agent;
  const told: RefusedConnection[] = [];
  const refusals = new Refusals(["cache.example", "db.example"], (connection) => told.push(connection));

  for (const address of [refused.address, refused.address, "2001:db8::1"])
    await refusals.add("web-1", { address, port: 5432 }, "tcp", resolver);

  expect(told).toEqual([refused, expect.objectContaining({ consent: "host:[2001:db8::1]:5432" })]);
});

test("a system that has not booted gets the consent as advice, and a missing image does not", () => {
  expect(withRefusals(new SystemFailed("web ended", "see its log"), [refused])).toMatchObject({
    message: "web ended; Minos refused connections to db.example:5432 outside the run",
    hint: expect.stringMatching(/--allow host:db.example:5432; otherwise see its log$/),
  });
  expect(withRefusals(new ClusterError("no image"), [refused])).toMatchObject({ message: "no image", hint: null });
});

test.each<[string, string | undefined, number, readonly string[]]>([
  ["the address in its last line", "connection-refused", 1, ["connect ECONNREFUSED 192.0.2.7:5432"]],
  ["the name in its last line", "connection-refused", 1, ['cannot reach "db.example"']],
  ["another address in its last line", undefined, 1, ["connect ECONNREFUSED 192.0.2.70:5432"]],
  ["the address in an earlier line", undefined, 1, ["no metrics at 192.0.2.7", "the log is corrupt"]],
  ["a fatal signal", undefined, 139, ["no metrics at 192.0.2.7"]],
])("after a refusal, an exit with %s has the outside cause %s", (_, cause, code, logTail) => {
  const exits = new ExpectedExits();
  exits.addEvidence(() => ({ obstacleNamedIn: (message) => endByRefusal(message, [refused]) }));
  const exit: ClusterEvent = { type: "exited", node: nodeName("web-1"), code, signal: null, expected: false, logTail };

  const [judged] = exits.judge(exit);

  expect(judged).toEqual(cause === undefined ? exit : { ...exit, unknown: expect.objectContaining({ cause }) });
});

test("an end after a refusal makes the run unknown, with the consent as advice", () => {
  const { valid, unknown } = judged(endingBy(connectionRefused.name));

  expect(valid).toBe("unknown");
  expect(unknown[0]).toMatchObject({
    cause: "connection-refused",
    message: expect.stringMatching(/n1 exited/),
    advice: expect.stringMatching(/--allow host:/),
  });
});

test("a refusal alone is a warning, and leaves the run valid", () => {
  const events = [...run.events, { ...refusedConnection.of(refused), time: 10 * endNs }];

  const { valid, warnings } = judged({ events, others: [refusalChecker] });

  expect(valid).toBe(true);
  expect(warnings).toContainEqual(expect.stringMatching(/refused connections to db.example:5432.*--allow host:/));
  expect(judged({ others: [refusalChecker] }).warnings).toEqual(judged({}).warnings);
});

test("each refused destination has one warning about the set-up, which is the same whatever else a run has dialled", () => {
  const warningsOn = (...refusals: readonly RefusedConnection[]): readonly string[] => {
    const events = refusals.map((detail) => ({ ...refusedConnection.of(detail), time: 10 * endNs }));
    return setupWarningsOf(judged({ events: [...run.events, ...events], others: [refusalChecker] }));
  };
  const atPort = (port: number): RefusedConnection => ({ ...refused, port, consent: `host:db.example:${port}` });

  expect(warningsOn(refused, { ...refused, from: "web-2" })).toEqual([
    expect.stringContaining("--allow host:db.example:5432"),
  ]);
  expect(warningsOn(refused, atPort(6432))).toEqual([...warningsOn(refused), ...warningsOn(atPort(6432))]);
  expect(warningsOn(...Array.from({ length: 30 }, (_, index) => atPort(index + 1))).at(-1)).toContain("more than 20");
});
