// Tests that a client's values and names reach its rule unchanged, or are refused with an error that says what to do.
import { execFileSync } from "node:child_process";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { anyLag, lenientPlan } from "../../../test/testing/minos.js";
import { onLocalNode, projectOf } from "../../../test/verdicts/project.js";
import { filledIn } from "../../../test/verdicts/templates.js";

const calm = "--nemesis none --time-limit 3s";

test("a hunt with a rule that has no reads is valid for a correct system", async () => {
  const { code, out } = await projectOf("local").minos(
    onLocalNode("hunt", "no_reads", "--runs 1 --time-limit 8s --recovery-bound 5s"),
  );

  expect(code, out).toBe(0);
});

test("order numbers of 64 bits are refused, and accuse nobody", async () => {
  const project = projectOf("local");

  await project.minos(onLocalNode("run", "big_ids", calm));

  expect(project.verdict()).toMatchObject({
    valid: "unknown",
    summary: expect.stringContaining("write it as a string") as string,
  });
});

test("an operation with the name status is refused, and under another name it shows the lost order", async () => {
  const project = projectOf("local");
  const args = onLocalNode("run", "order_status", "--plan kill.yaml");

  const refused = await project.minos(args);
  await project.minos(args, { VARIANT: "lookup" });

  expect([refused.code, refused.err]).toEqual([254, expect.stringContaining('"status" is a request of Minos')]);
  expect(project.verdict().violations[0]?.class).toBe("lost order");
});

test("odd documents reach a rule unchanged, in a hunt that asks whether the system has settled", async () => {
  const { code, out, err } = await projectOf("local").minos(
    onLocalNode("hunt", "odd_documents", "--runs 1 --time-limit 8s --recovery-bound 5s --nemesis restarts"),
  );

  expect(code, out + err).toBe(0);
});

test("a rule in Go may give the names of built-in functions other meanings", async () => {
  const { project, client } = await filledIn("rule", "go");
  const cwd = join(project.folder, "minos-client");
  cpSync("test/verdicts/programs/drivers/sales-desk.go", join(cwd, "main.go"));
  execFileSync("go", ["build", "-o", "client", "."], { cwd });
  const args = onLocalNode("hunt", "sales_desk", "--runs 1 --time-limit 8s --nemesis restarts").with(2, client);

  const [correct, forgetful] = await Promise.all([project.minos(args), project.minos(args, { VARIANT: "forgets" })]);

  expect(correct.code, correct.out + correct.err).toBe(0);
  expect([forgetful.code, forgetful.out]).toEqual([1, expect.stringContaining("lost contact")]);
});

test("amounts with 18 decimals from Java are refused as numbers, and pass as strings", async () => {
  const project = projectOf("local");
  execFileSync("javac", ["Wallet.java"], { cwd: project.folder });
  const args = ["run", "--client", "java Wallet", ...`${calm} --concurrency 1 --keys 1 --rate 40`.split(" ")];

  const asNumbers = await project.minos(args);
  const asStrings = await project.minos([...args, ...lenientPlan({ requirements: anyLag })], { VARIANT: "text" });

  expect([asNumbers.code, asNumbers.out]).toEqual([2, expect.stringMatching(/as\s+a\s+string/)]);
  expect(asStrings.code, asStrings.out).toBe(0);
});

test.each([
  ["a Set as an answer", "{ book: () => new Set([1]) }", "cannot hold the Set"],
  ["an operation with the name draw", "{ draw: () => 1 }", "another name"],
])("the library for JavaScript refuses %s", async (_what, functions, error) => {
  const { project, client } = await filledIn("rule", "javascript");
  const parts = `connect: () => 1, functions: ${functions}, judge: (_history, check) => check(true)`;
  writeFileSync(join(project.folder, "minos-client.mjs"), `import { serve } from "./minos.mjs"; serve({ ${parts} });`);

  const { code, out, err } = await project.minos(["run", "--client", client, ...`${calm} --concurrency 1`.split(" ")]);

  expect(code).toBeGreaterThan(1);
  expect(out + err).toContain(error);
});
