// Takes a bug along the main path of Minos, on real processes: a hunt finds it and reduces it to one fault, and
// its regression is red until the bug is parked or fixed. server/server.mjs describes the bug. It needs no race, and the family
// `restarts` has an orderly stop among its first trials, so every seed finds it.
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import type { Summary } from "../../campaign/index.js";
import type { HistoryEvent } from "../../history/index.js";
import { documentOf, minos, temporaryFolder } from "../testing/minos.js";

const huntOptions = [
  ["--system", resolve("test/main-path/system.mjs")],
  ["--on", "local"],
  ["--nemesis", "restarts"],
  ["--speed", "1"],
  ["--runs", "1"],
  ["--seed", "3"],
  ["--shrink-budget", "5m"],
].flat();
const divergence = { class: "replica divergence", fingerprint: "replica divergence/digests/data" };

/** A user's project, with its own copy of the server. */
function createProject() {
  const cwd = temporaryFolder();
  cpSync("test/main-path/server", join(cwd, "server"), { recursive: true });

  return {
    /** Runs a command that must end with this exit code, and returns its result. */
    async expectExit(code: number, ...args: readonly string[]) {
      const ended = await minos([...args, "--json"], { cwd });
      expect(ended.code, ended.err + ended.out).toBe(code);
      return documentOf(ended);
    },
    replaceIn(path: string, text: string, replacement: string): void {
      const file = join(cwd, path);
      writeFileSync(file, readFileSync(file, "utf8").replace(text, replacement));
    },
  };
}

/** What a run has recorded of trials and violations since its first orderly stop, in that order. */
function eventsAfterOrderlyStop(directory: string): readonly string[] {
  const lines = readFileSync(join(directory, "history.jsonl"), "utf8").trim().split("\n");
  const events = lines.map((line) => JSON.parse(line) as HistoryEvent);

  return events
    .slice(events.findIndex((event) => event.type === "fault" && event.kind === "terminate"))
    .flatMap((event) => (event.type === "runner" ? [event.what] : []))
    .filter((what) => ["trial-begin", "trial-end", "live-violation"].includes(what));
}

test(
  "a hunt confirms its find, whose regression is red unless it is parked or fixed",
  { timeout: 600_000 },
  async () => {
    const project = createProject();

    const hunt = await project.expectExit(1, "hunt", ...huntOptions);
    expect(hunt).toMatchObject({
      finds: [{ classes: [divergence.class], confirmed: true, cause: { within: ["terminate"] } }],
      results: [{ violations: [{ ...divergence, trial: { family: "restarts" } }] }],
    });

    // The checks of the very trial that did the damage must have seen it, and no later comparison.
    const find = (hunt as unknown as Summary).finds[0]?.directory ?? expect.fail("the find has no folder");
    expect(eventsAfterOrderlyStop(find)).toEqual(["live-violation", "trial-end"]);

    // The hunt has done the work of this command, which therefore only tells its result.
    const shrunk = await project.expectExit(0, "shrink", find, "--allow-code");
    expect(shrunk).toMatchObject({ end: "finished", reproduced: true, faults: [{ fault: { kind: "terminate" } }] });

    const added = await project.expectExit(0, "ci", "add", find, "--allow-code", "--name", "skipped-entry", "--park");
    expect(added).toMatchObject({
      regression: { kind: "repeats", effects: expect.arrayContaining(["terminate", "check digests with figures"]) },
    });

    const parked = await project.expectExit(0, "ci");
    expect(parked).toMatchObject({ checks: [{ name: "skipped-entry", outcome: "parked" }] });

    project.replaceIn("regressions/skipped-entry/regression.json", '"parked": true', '"parked": false');
    const red = await project.expectExit(1, "ci");
    expect(red).toMatchObject({ checks: [{ name: "skipped-entry", outcome: "violated", violation: divergence }] });

    project.replaceIn("server/server.mjs", "hasBug = true", "hasBug = false");
    const green = await project.expectExit(0, "ci");
    expect(green).toMatchObject({ passed: true, checks: [{ name: "skipped-entry", outcome: "passed" }] });
  },
);
