// Listed cells between two real containers. The worker acknowledges each job before it does the work.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { describeWithCompose, nodeImage } from "../../docker/compose/testing/tiny-project.js";
import { matrixIn } from "../../extensions/applications/cells/events.js";
import { trialOfCells } from "../../extensions/applications/cells/families.js";
import { hit } from "../../extensions/applications/cells/testing/made-up-matrix.js";
import type { HistoryEvent } from "../../history/index.js";
import { lenientPlan, minos, temporaryFolder } from "../testing/minos.js";

const cells = [
  hit("worker POST /jobs", "killed-before"),
  hit("worker>queue POST /ack", "answer-lost"),
  hit("worker>queue POST /renamed", "error-answer"),
].map((only) => ({ hits: [only] }));

await describeWithCompose("cells", () => {
  test("only the kill inside the window loses its ids, and minos check agrees with the run", async () => {
    const results = temporaryFolder();
    const trials = [trialOfCells({ for_ms: 60_000, cells })];
    const plan = lenientPlan({ nemesis: { name: "cells", type: "trials", trials }, time_limit_ms: 60_000 });
    const system = ["--compose", "compose.yaml", "--client", "python3 ../applications/client.py", "--set", "ACK=early"];
    const options = { cwd: import.meta.dirname, environment: { NODE_IMAGE: await nodeImage() } };

    const run = await minos(["run", ...system, ...plan, "--results", results], options);
    const path = join(results, "latest", "history.jsonl");
    const check = await minos(["check", path], options);

    expect([run.code, check.code], run.out + run.err).toEqual([1, 1]);
    const lines = readFileSync(path, "utf8").trim().split("\n");
    expect(matrixIn(lines.map((line) => JSON.parse(line) as HistoryEvent))?.listed).toMatchObject([
      { outcome: "failed", landed: 3, failures: 3, symptom: { class: "lost effect" } },
      { outcome: "passed", landed: 3 },
      { outcome: "passed", is_widened: true },
    ]);
    expect(check.out.replaceAll(/\s+/g, " ")).toContain("If worker fails after `POST /ack` and before `POST /jobs`");
  });
});
