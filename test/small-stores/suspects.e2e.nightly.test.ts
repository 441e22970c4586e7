// Shows that a hunt does not pass a system that wears out, and that it passes a correct one.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Summary } from "../../campaign/index.js";
import { documentOf, temporaryFolder } from "../testing/minos.js";
import { asLocalProcess, minosOnSmallStore, smallStoreFile } from "./small-stores.js";

async function hunt(args: readonly string[], cwd?: string) {
  const ended = await minosOnSmallStore(["hunt", "--json", "--seed", "1", "--parallel", "2", ...args], cwd);
  return { ...ended, summary: documentOf(ended) as unknown as Summary };
}

test("a hunt passes the correct store", async () => {
  const { code, summary, err } = await hunt([...asLocalProcess("store"), "--runs", "2", "--time-limit", "12s"]);
  expect([code, summary.suspects.runs], err).toEqual([0, 0]);
});

test("a store that wears out in some runs fails a hunt, until that is accepted as known", async () => {
  const system = smallStoreFile("wears-out.mjs");
  const args = ["--system", system, "--nemesis", "none", "--runs", "2", "--time-limit", "6s"];

  const failed = await hunt(args);
  expect(failed.code, failed.err).toBe(2);
  expect(failed.summary).toMatchObject({
    counts: { valid: 1, unknown: 1 },
    suspects: { runs: 1, groups: [{ cause: "stopped-working", logs: expect.stringContaining("minos logs") }] },
  });

  const cwd = temporaryFolder();
  const entry = { title: "leak", link: "https://example.org/1", system, versions: ["1.0"] };
  const signs = { causes: ["stopped-working"], error: "no worker is free" };
  writeFileSync(join(cwd, "known.yaml"), JSON.stringify([{ ...entry, ...signs }]));
  const accepted = await hunt([...args, "--known-bugs", "known.yaml"], cwd);
  expect([accepted.code, accepted.summary.suspects.accepted], accepted.err).toEqual([0, 1]);
});
