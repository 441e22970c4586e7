// Runs the GitHub Action's shell step against a stub that produces each exit code. Also checks that
// the example workflows use only existing inputs and flags.
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { perform } from "../cli/testing/perform.js";
import { temporaryFolder } from "./testing/minos.js";
import { action, runAction, type Workflow } from "./testing/run-action.js";

const workflows = readdirSync("examples/workflows").map((name) => ({
  name,
  file: parse(readFileSync(join("examples/workflows", name), "utf8")) as Workflow,
}));

/** A stub command. The environment sets the exit code of each subcommand. */
function endingAs(codes: Readonly<Record<string, number>>, cwd: string): string {
  const path = join(cwd, "fake-minos");
  const cases = Object.entries(codes).map(([command, code]) => `  ${command}) exit ${code} ;;`);
  writeFileSync(
    path,
    [
      "#!/bin/sh",
      'echo "$@"',
      "echo '::error::from a system'",
      '[ "$2" != --junit ] || : >"$3"',
      'case "$1" in',
      ...cases,
      "esac",
    ].join("\n"),
  );
  chmodSync(path, 0o755);
  return path;
}

const allParts = { regressions: "kept", hunt: "--system store", run: "--system store" };

test.each([
  [{ ci: 0, hunt: 0, run: 0 }, 0],
  [{ ci: 2, hunt: 0, run: 0 }, 2],
  [{ ci: 255, hunt: 2, run: 0 }, 255],
  [{ ci: 255, hunt: 1, run: 254 }, 1],
  [{ ci: 0, hunt: 137, run: 2 }, 137],
])("exit codes %j combine to %i, and each part runs", (codes, expected) => {
  const cwd = temporaryFolder();
  const { code, out, output } = runAction({ ...allParts, minos: endingAs(codes, cwd) }, cwd);
  expect([code, output.split("\n")[0]]).toEqual([expected, `exit-code=${expected}`]);
  expect(out.match(/^(?:ci|hunt|run) --/gm)).toHaveLength(3);
});

test.each(Object.entries(allParts))("%s that ends with 0 and no results is an error", (input, args) => {
  const { code, out } = runAction({ [input]: args, minos: "true" }, temporaryFolder());
  expect([code, out]).toEqual([254, expect.stringContaining("nothing was tested")]);
});

test("the parts run in the working directory, and the outputs begin at the root", () => {
  const cwd = temporaryFolder();
  mkdirSync(join(cwd, "backend"));
  writeFileSync(join(cwd, "backend/minos.yaml"), "system: store");
  const inputs = { hunt: "--budget 1m", minos: endingAs({}, cwd) };

  const { code, output } = runAction({ ...inputs, "working-directory": "backend" }, cwd);

  expect([code, output]).toEqual([0, expect.stringContaining("sarif=backend/results/reports\n")]);
  expect(existsSync(join(cwd, "backend/results/reports/hunt.junit.xml"))).toBe(true);
  expect(runAction({ ...inputs, "working-directory": "absent" }, cwd).code).toBe(254);
});

test("inputs are never executed, and a system's output cannot start a workflow command", () => {
  const cwd = temporaryFolder();
  const inputs = {
    client: "$(touch pwned)",
    run: "--seed $(touch pwned) ; touch pwned",
    minos: endingAs({ run: 1 }, cwd),
  };
  const { code, out } = runAction(inputs, cwd);
  expect(code).toBe(1);
  expect(existsSync(join(cwd, "pwned"))).toBe(false);
  expect(out).toContain("--seed $(touch pwned) ; touch pwned --client $(touch pwned) --results results");
  expect(out).toMatch(/::stop-commands::(minos-\d+)\n[^]*::error::from a system\n::\1::/);
  expect(out).toMatch(/^::error title=minos run::exit code 1.*%0A::error::from a system$/m);
});

test("a client's command arrives as one argument, and seeds make a campaign", () => {
  const cwd = temporaryFolder();
  const inputs = {
    compose: "my compose.yml",
    client: "python3 'my client.py' *\n",
    seeds: "1..3",
    minos: "printf [%s]",
  };
  expect(runAction(inputs, cwd).out).toMatch(
    /^\[campaign\].*\[--require-system\]\[--compose\]\[my compose.yml\]\[--client\]\[python3 'my client.py' \*\]\[--seed\]\[1..3\]/m,
  );
});

test.each([{}, { hunt: "--budget 1s" }])(
  "the inputs %j name no system, so nothing runs and it is an error",
  (inputs) => {
    const cwd = temporaryFolder();
    const { code, out, summary } = runAction({ ...inputs, minos: endingAs({}, cwd) }, cwd);
    expect([code, out]).toEqual([254, expect.stringMatching(/^::error .*system to test.*\n$/)]);
    expect(summary).toContain("Nothing was tested");
  },
);

test.each(["--compose compose.yml --client ./client", "--program=node.js"])("a hunt takes %s", (hunt) => {
  const cwd = temporaryFolder();
  expect(runAction({ hunt, minos: endingAs({}, cwd) }, cwd).code).toBe(0);
});

test("a hunt that names no system leaves the choice to the project's minos.yaml", () => {
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, "minos.yaml"), "system: etcd");

  const { code, out } = runAction({ hunt: "--budget 5m", minos: endingAs({}, cwd) }, cwd);

  expect(code).toBe(0);
  expect(out).toMatch(/^hunt .* --budget 5m --results results$/m);
});

test("a hunt that names no system takes the inputs compose and client, and replaces the run", () => {
  const cwd = temporaryFolder();
  const { out } = runAction(
    { hunt: "--budget 5m", compose: "c.yml", client: "./client", minos: endingAs({}, cwd) },
    cwd,
  );

  expect(out.match(/^(?:hunt|run) .*/gm)).toEqual([
    expect.stringMatching(/^hunt .* --budget 5m --compose c.yml --client .\/client /),
  ]);
});

test.each(["\n", "\r\n"])("arguments after the line break %j reach the command", (end) => {
  const cwd = temporaryFolder();
  const args = `--system a${end}--nodes 3${end}`;
  const { out } = runAction({ hunt: args, run: args, minos: `sh${end}${endingAs({}, cwd)}` }, cwd);
  expect(out.match(/^(?:hunt|run) .* --system a --nodes 3 --results results$/gm)).toHaveLength(2);
});

test("a link to the regressions that leads nowhere is given to `minos ci`, which refuses it", () => {
  const cwd = temporaryFolder();
  symlinkSync("gone", join(cwd, "regressions"));

  const { code } = runAction({ ...allParts, regressions: "regressions", minos: endingAs({ ci: 254 }, cwd) }, cwd);

  expect(code).toBe(254);
});

test.each(["results", "regressions", "budget"])(
  "a second line in the input %s is refused and written nowhere",
  (name) => {
    const cwd = temporaryFolder();
    const { code, out, output } = runAction({ [name]: "first\nsecond", minos: endingAs({}, cwd) }, cwd);
    expect([code, output]).toEqual([254, "exit-code=254\n"]);
    expect(out).not.toContain("second");
  },
);

test.each(workflows)(
  "$name: jobs have limits, steps one thing to do, the action only inputs that it has",
  ({ file }) => {
    const steps = Object.values(file.jobs).flatMap((job) => {
      expect([job["runs-on"], job["timeout-minutes"] > 0]).toEqual([expect.any(String), true]);
      return job.steps;
    });
    for (const step of steps) expect([step.uses, step.run].filter((one) => one !== undefined)).toHaveLength(1);
    for (const { uses, with: given = {} } of steps)
      if (uses === "./node_modules/minos-suite")
        expect(Object.keys(action.inputs)).toEqual(expect.arrayContaining(Object.keys(given)));
  },
);

test("the action and the example workflows use only existing flags", async () => {
  const cwd = temporaryFolder();
  const inputs = { ...allParts, plan: "a", compose: "a", client: "a", budget: "1m", minos: endingAs({}, cwd) };
  const printed = runAction(inputs, cwd).out + runAction({ seeds: "1", minos: inputs.minos }, cwd).out;
  const given = [...printed.matchAll(/^(ci|hunt|run|campaign) (.*)$/gm)].map(
    ([, command = "", flags = ""]) => [command, flags] as const,
  );
  for (const { file } of workflows)
    for (const step of Object.values(file.jobs).flatMap((job) => job.steps)) {
      for (const command of ["hunt", "run"] as const)
        if (typeof step.with?.[command] === "string") given.push([command, step.with[command]]);
    }
  expect(given.length).toBeGreaterThanOrEqual(5);
  for (const [command, flags] of given) {
    const help = (await perform([command, "--help-all"])).out;
    const named = flags.match(/(?<=^|\s)--[a-z-]+/g) ?? [];
    expect(named.length, command).toBeGreaterThan(0);
    for (const flag of named) expect(help, `${command} ${flag}`).toContain(flag);
  }
});
