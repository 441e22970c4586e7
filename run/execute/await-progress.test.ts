// The wait for progress, on a clock that only its pauses and its looks move.
import { expect, test } from "vitest";
import { awaitProgress, type Debt, type EndOfWait, type Progress } from "./await-progress.js";

interface Case extends Pick<Progress, "maxBounds"> {
  readonly lookMs?: number;
  readonly abortAtMs?: number;
}

/** The bound is 1 s, and each pause takes 100 ms. */
async function waitFor(debtsAt: (nowMs: number) => readonly Debt[] | "done", options: Case = {}) {
  const { lookMs = 0, abortAtMs = Infinity, ...limits } = options;
  const interruption = new AbortController();
  const recorded: EndOfWait[] = [];
  let nowMs = 0;

  async function pass(ms: number): Promise<void> {
    nowMs += ms;
    if (nowMs >= abortAtMs) interruption.abort();
  }
  const progress: Progress = {
    ...limits,
    boundMs: 1_000,
    pausesMs: { first: 100, longest: 100 },
    look: () => pass(lookMs).then(() => debtsAt(nowMs)),
    record: (end) => void recorded.push(end),
  };

  const outcome = await awaitProgress(progress, { nowMs: () => nowMs, delay: pass }, interruption.signal);
  return { outcome, nowMs, recorded };
}

test("a system that owes nothing is not waited for", async () => {
  expect(await waitFor(() => "done")).toMatchObject({ outcome: "done", nowMs: 0, recorded: [{ outcome: "done" }] });
});

test("the bound runs from the last move", async () => {
  const wait = await waitFor((nowMs) => [{ position: Math.min(nowMs, 2_500) }]);

  expect(wait).toMatchObject({ outcome: "stalled", nowMs: 3_500 });
});

test("the moves of one debt do not prolong the bound of another", async () => {
  const { recorded } = await waitFor((nowMs) => [{ name: "moving", position: nowMs }, { name: "stuck" }]);

  expect(recorded).toEqual([{ outcome: "stalled", stalled: [{ name: "stuck" }], slow: [], waitedMs: 1_000 }]);
});

test("a debt that moves for ever is slow, and has not stalled", async () => {
  const { recorded } = await waitFor((nowMs) => [{ position: nowMs }], { maxBounds: 3 });

  expect(recorded).toEqual([{ outcome: "slow", stalled: [], slow: [{ position: 3_000 }], waitedMs: 3_000 }]);
});

test("a debt that was paid and is owed again gets a new bound", async () => {
  const wait = await waitFor((nowMs) => (nowMs >= 500 && nowMs < 2_000 ? [] : [{ position: 1 }]));

  expect(wait).toMatchObject({ outcome: "stalled", nowMs: 3_000 });
});

test("a slow look does not use up the bound", async () => {
  const wait = await waitFor((nowMs) => (nowMs < 3_000 ? [{}] : "done"), { lookMs: 1_200 });

  expect(wait.outcome).toBe("done");
});

test("a wait that is cut short during a look records nothing, whatever that look has found", async () => {
  const wait = await waitFor(() => "done", { lookMs: 50, abortAtMs: 50 });

  expect(wait).toMatchObject({ outcome: "aborted", recorded: [] });
});
