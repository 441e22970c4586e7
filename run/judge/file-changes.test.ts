import { expect, test } from "vitest";
import { systemViolation, type Verdict, type Violation } from "../../checker/index.js";
import { History, type FaultEvidence, type FileChange, type HistoryEvent } from "../../history/index.js";
import { fileChangesChecker, withFileCauses } from "./file-changes.js";

const fault = (atS: number, evidence: FaultEvidence): HistoryEvent => ({
  type: "fault",
  time: atS * 1e9,
  fault: atS,
  stage: "confirmed-on",
  kind: "power-cut",
  spec: { kind: "power-cut" },
  targets: ["n1"],
  evidence,
});
const change = (what: FileChange["what"]) => ({ file: "log.7", what, offset: 920, bytes: 23 });
const cut = (atS: number, ...whats: readonly FileChange["what"][]) =>
  fault(atS, { nodes: { n1: { files: whats.map(change) } } });
const put = (atS: number): readonly HistoryEvent[] => {
  const common = { time: atS * 1e9, process: 0, function: "put", key: "k0" };
  return [
    { ...common, type: "invoke", thread: 0, node: "n1", input: 1, phase: "load" },
    { ...common, type: "ok", output: null },
  ];
};

const windowFrom = (fromS: number) => ({ fromNs: fromS * 1e9, likelyNs: fromS * 1e9, toNs: 5.5e9 });

/** What is added to a violation at 5.5 s. */
function causeIn(events: readonly HistoryEvent[], more: Partial<Violation> = {}): string | undefined {
  const violations = [
    { ...systemViolation("lost write", "any", "get", 5.5e9, "Lost."), window: windowFrom(0), ...more },
  ];
  const [explained] = withFileCauses({ violations } as unknown as Verdict, History.of(events)).violations;
  return explained?.message.slice("Lost. ".length);
}

test("a violation names the last cut before it, the file, its unsynced bytes and their fate", () => {
  expect(causeIn([cut(3, "dropped"), cut(4, "zeroed"), cut(6, "torn")])).toBe(
    "Possible cause: fault 4, at 4.000 s: power-cut. n1 had not synced its write of 23 bytes at byte 920 of log.7, and the cut left zeroes in its place.",
  );
});

test("a cut is dated by the exit of its node, which comes before its confirmation", () => {
  const request = { ...cut(4), time: 2e9, stage: "requested" } as HistoryEvent;
  const detail = { code: null, signal: "SIGKILL", log_tail: [] };
  const exit: HistoryEvent = { type: "node", time: 3e9, node: "n1", what: "exited", expected: true, detail };

  expect(causeIn([request, exit, cut(4, "dropped")])).toMatch(/^Possible cause: fault 4, at 3\.000 s/);
});

test("a failed call is named too, and so is a crash point at which no byte was lost", () => {
  const atPoint = (files: readonly FileChange[]) => [fault(4, { nodes: { n1: { crash_point: "sync log.#", files } } })];
  expect(causeIn(atPoint([change("sync-failed")]))).toContain("n1 got an error from its sync of 23 bytes");
  expect(causeIn(atPoint([]))).toMatch(/^Possible cause: fault 4/);
});

test("only a name that was taken back says on which file systems it matters", () => {
  expect(causeIn([cut(4, "name-undone")])).toMatch(/the folder of log\.7, .* btrfs/);
  expect(causeIn([cut(4, "dropped", "dropped", "torn", "torn")])).toMatch(/disk\. The report lists all 4 changes\.$/);
});

test("a cut is not blamed for later operations, long after it, or beside a broken connection", () => {
  expect(causeIn([...put(3), cut(4, "dropped")], { operations: [0], window: windowFrom(3) })).toContain("fault 4");
  expect(causeIn([cut(2, "dropped"), ...put(3)], { operations: [0], window: windowFrom(3) })).toBe("");
  expect(causeIn([cut(2, "dropped"), fault(3, {}), fault(4, {})])).toBe("");
  expect(causeIn([cut(4, "dropped")], { brokenConnection: 0 })).toBe("");
});

test("the report gets a row for each change, and no table without one", () => {
  const { table } = fileChangesChecker([cut(1, "dropped", "torn"), cut(2)])?.check({} as never) ?? {};
  expect(table?.rows.map((row) => row.slice(0, 2))).toEqual([
    [1, "log.7"],
    [1, "log.7"],
  ]);
  expect(fileChangesChecker([cut(2)])).toBeUndefined();
});
