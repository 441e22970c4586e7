// No hunt is green while one of its runs may have hidden the bug.
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { documentOf } from "../testing/minos.js";
import { onLocalNode, projectOf } from "./project.js";

const restarts = "--parallel 1 --speed 1 --time-limit 7s --nemesis restarts";
const endOfFirstRun = /1\/\d +valid/;

test("a hunt does not pass if the rule throws in one of its runs", async () => {
  const hunt = await projectOf("local").minos(onLocalNode("hunt", "tickets", `--runs 3 ${restarts} --json`), {
    VARIANT: "blank",
  });

  expect(documentOf(hunt), hunt.err).toMatchObject({ exit_code: 2, counts: { valid: 2 }, unjudged: 1 });
});

test("a hunt does not pass if damaged data makes an answer malformed in one of its runs", async () => {
  const hunt = await projectOf("local").minos(
    onLocalNode("hunt", "damaged_listing", `--runs 3 ${restarts} --recovery-bound 4s --json`),
  );

  expect(documentOf(hunt), hunt.err).toMatchObject({ exit_code: 2, counts: { valid: 2 } });
});

test("an interrupted hunt is unknown, and cannot be resumed after a change of the code", async () => {
  const project = projectOf("local");
  const hunt = project.start(onLocalNode("hunt", "tickets", `--runs 2 ${restarts} --junit j.xml`), {
    VARIANT: "fixed",
  });
  await hunt.errMatches(endOfFirstRun);

  hunt.child.kill("SIGTERM");
  expect((await hunt.ended).code).toBe(2);
  expect(readFileSync(join(project.folder, "j.xml"), "utf8")).toContain("<error");

  appendFileSync(join(project.folder, "tickets.py"), "# A change.\n");
  const resumed = await project.minos(["hunt", "--resume", "latest"], { VARIANT: "fixed" });
  expect(resumed).toMatchObject({ code: 254, err: expect.stringContaining("another build") });
});

test("a hunt stops if a library of the application changes while it runs", async () => {
  const project = projectOf("local");
  const hunt = project.start(onLocalNode("hunt", "tickets", `--runs 3 ${restarts} --json`), { VARIANT: "fixed" });
  await hunt.errMatches(endOfFirstRun);

  appendFileSync(join(project.folder, "kit.py"), "# A change.\n");

  expect(documentOf(await hunt.ended)).toMatchObject({
    exit_code: 2,
    runs: 1,
    stopped: expect.stringContaining("changed"),
  });
});
