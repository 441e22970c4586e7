// Takes two flaws of an application along the main path: the matrix confirms both in one run, `minos ci add` makes a
// regression of each, and a fix turns only its own regression green. test/applications/README.md describes the application.
import { execFile } from "node:child_process";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import type { Summary } from "../../campaign/index.js";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { npmEnvironment } from "../testing/environment.js";
import { documentOf, minos, temporaryFolder } from "../testing/minos.js";
import "../../extensions/applications/extension.js";

const execute = promisify(execFile);

/** A user's project, with its own copy of the application. */
async function createProject() {
  await execute("bash", ["examples/compose/build-images.sh"]);
  await execute("bash", ["test/applications/prepare.sh", "bullmq-shop"], { env: npmEnvironment });
  const cwd = temporaryFolder();
  cpSync("test/applications/bullmq-shop", cwd, { recursive: true });
  const compose = readFileSync(join(cwd, "compose.yaml"), "utf8");

  return {
    setFlaws: (flaws: string) => writeFileSync(join(cwd, "compose.yaml"), compose.replace("${FLAWS:-none}", flaws)),
    async expectExit(code: number, ...args: readonly string[]) {
      const ended = await minos([...args, "--json"], { cwd, environment: { IMAGE_PREFIX: "minos.local/stand-in/" } });
      expect(ended.code, ended.err + ended.out).toBe(code);
      return documentOf(ended);
    },
  };
}

const outcomesOf = ({ checks }: Readonly<Record<string, unknown>>): readonly string[] =>
  (checks as readonly { readonly outcome: string; readonly violation: { readonly class: string } | null }[])
    .map(({ outcome, violation }) => violation?.class ?? outcome)
    .toSorted();

await describeWithCompose("an application with two flaws", () => {
  test("gets a regression for each, which only its own fix turns green", { timeout: 1_500_000 }, async () => {
    const project = await createProject();
    project.setFlaws("skips-unread-order+key-per-attempt");

    const hunt = await project.expectExit(1, "hunt", "--nemesis", "first-depth", "--seed", "1");
    const finds = (hunt as unknown as Summary).finds ?? [];
    const loss = finds.find(({ classes }) => classes.includes("lost effect")) ?? expect.fail("no loss was found");
    expect(hunt).toMatchObject({ runs: 1, finds: [{ confirmed: true }, { confirmed: true }] });
    expect(loss.requests).toContainEqual(expect.stringMatching(/^SELECT.*orders/));

    const added = await project.expectExit(0, "ci", "add");
    expect(added).toMatchObject({ added: [{ regression: { kind: "cell" } }, { regression: { kind: "cell" } }] });

    const red = await project.expectExit(1, "ci");
    expect(outcomesOf(red)).toEqual(["duplicate effect", "lost effect"]);
    expect(new Set((red["checks"] as { report: string }[]).map(({ report }) => report)).size).toBe(1);

    // `locks-order` fixes the loss, and replaces the statement at which its cell has aimed.
    project.setFlaws("locks-order+key-per-attempt");
    expect(outcomesOf(await project.expectExit(1, "ci"))).toEqual(["duplicate effect", "passed"]);

    // The steps that stand in for the replaced one would meet the other flaw, which no second cell accounts for here.
    project.setFlaws("locks-order");
    const replayed = await project.expectExit(0, "replay", loss.directory ?? "", "--find", String(loss.number_in_run));
    expect(replayed).toMatchObject({ fixed: true, reproduced: false });
  });
});
