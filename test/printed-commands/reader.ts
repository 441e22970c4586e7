// A reader who believes all that Minos prints: they run each command as it stands, open each page, and follow each link.
//
// They begin with a run, a campaign and a hunt on a system with a bug, and so arrive at a regression. That must be red, and
// green once they have fixed the bug. Of commands that differ only in their numbers and paths, they run the first.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";
import { expect, onTestFinished } from "vitest";
import { messageOf } from "../../common/index.js";
import { findChromium, launchChromium } from "../../reports/testing/browser.js";
import { quoted } from "../../run/index.js";
import { temporaryFolder } from "../testing/minos.js";
import { expectationFor, isAboutOtherRuns, type Performed } from "./expectations.js";
import { Pages } from "./pages.js";
import { commandsInJson, commandsInText, kindOf, pathsIn } from "./printed.js";

export interface Project {
  readonly cwd: string;
  /** The file of the `minos` command. Default: the one that was built here. */
  readonly program?: string;
  /** The classes of violations by which the bug shows. */
  readonly classes: readonly string[];
  readonly firstCommands: Readonly<Record<"run" | "campaign" | "hunt", string>>;
  /** Removes the bug from the system's source. */
  fix(): Promise<void>;
}

const isAdding = (command: string): boolean => command.startsWith("minos ci add");

class Reader {
  readonly #kinds = new Set<string>();
  readonly #bin = join(temporaryFolder(), "bin");
  #offered: string[] = [];
  #isFixed = false;

  constructor(
    private readonly project: Project,
    private readonly pages: Pages,
  ) {
    const program = quoted(project.program ?? resolve("dist/cli/main.js"));
    mkdirSync(this.#bin);
    writeFileSync(join(this.#bin, "minos"), `#!/bin/sh\nexec ${quoted(process.execPath)} ${program} "$@"\n`, {
      mode: 0o755,
    });
  }

  /** Runs a command, checks what it does, and notes the commands that it and its pages offer. */
  async perform(command: string): Promise<Performed> {
    const { cwd, classes } = this.project;
    const expectation = expectationFor(command, this.#isFixed);
    this.#kinds.add(kindOf(command));
    // Two commands may add the same find, which can have only one regression.
    if (isAdding(command)) rmSync(join(cwd, "regressions"), { recursive: true, force: true });

    const performed = await this.#inShell(command, expectation.interruptAt);
    const { code, out, err } = performed;
    console.log(`${command}    # exit code ${code}`);
    // A failure does not end the test, so that one long run shows all that is wrong.
    const note = (error: unknown): void =>
      expect.soft(messageOf(error), `${command}\n${err.slice(-3_000)}${out.slice(0, 3_000)}`).toBeUndefined();
    await Promise.try(() => expectation.check(performed, { cwd, classes, isFixed: this.#isFixed })).catch(note);
    if (expectation.interruptAt === undefined) await this.#read(performed).catch(note);
    return performed;
  }

  async #read({ command, out, err }: Performed): Promise<void> {
    const { cwd } = this.project;
    const commands = [
      ...commandsInText(err),
      ...(command.includes("--json") ? commandsInJson(JSON.parse(out)) : commandsInText(out)),
    ];

    for (const path of new Set(pathsIn(out).filter((found) => found.endsWith(".html")))) {
      const ofPages = await this.pages.read(resolve(cwd, path)).catch((error: unknown) => {
        expect.soft(error, path).toBeUndefined();
        return [];
      });
      commands.push(...ofPages);
      // Beside the page of a campaign or a hunt lies the document of its `--json`.
      const document = resolve(cwd, dirname(path), "summary.json");
      if (existsSync(document)) commands.push(...commandsInJson(JSON.parse(readFileSync(document, "utf8"))));
    }

    for (const path of commands.flatMap(pathsIn)) expect.soft(existsSync(resolve(cwd, path)), path).toBe(true);
    this.#offered.push(...commands.filter((offered) => !isAboutOtherRuns(offered)));
  }

  /** Runs the offered commands, and those that they offer in turn. */
  async followOffers(): Promise<void> {
    for (;;) {
      this.#offered = this.#offered.filter((command) => !this.#kinds.has(kindOf(command)));
      // A new regression replaces the last one, which the other commands may name.
      const command = this.#offered.find((offered) => !isAdding(offered)) ?? this.#offered[0];
      if (command === undefined) return;

      // Each regression has to be red, and not only the first.
      if (isAdding(command)) this.#kinds.delete("minos ci");
      await this.perform(command);
    }
  }

  async fixBug(): Promise<void> {
    await this.project.fix();
    this.#isFixed = true;
    this.#kinds.clear();
  }

  hasRun(command: string): boolean {
    return this.#kinds.has(kindOf(command));
  }

  async #inShell(command: string, interruptAt?: RegExp): Promise<Performed> {
    const { CI: _ci, PATH: path, ...inherited } = process.env;
    const env = { ...inherited, PATH: `${this.#bin}${delimiter}${path}`, NO_COLOR: "1", MINOS_COMMAND: "minos" };
    const child = spawn("sh", ["-c", `exec ${command}`], {
      cwd: this.project.cwd,
      env,
      stdio: ["ignore", "pipe", "pipe"],
    });
    const closed = once(child, "close");
    onTestFinished(async () => {
      child.kill("SIGTERM");
      await closed;
    });

    let out = "";
    let err = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      out += text;
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      err += text;
      if (!child.killed && interruptAt?.test(err) === true) child.kill("SIGINT");
    });
    await closed;
    return { command, code: child.exitCode, out, err };
  }
}

export async function followEverything(project: Project): Promise<void> {
  const browser = await launchChromium(findChromium() ?? expect.fail("no Chromium; run docker/prepare.sh --browser"));
  onTestFinished(() => browser.close());
  const reader = new Reader(project, new Pages(browser));
  const { run, campaign, hunt } = project.firstCommands;

  for (const command of [run, `${run} --json`, campaign]) await reader.perform(command);
  await reader.followOffers();
  await reader.perform(hunt);
  await reader.followOffers();
  expect(reader.hasRun("minos ci"), "the offered commands have led to a red regression").toBe(true);

  const red = await reader.perform("minos ci --json --junit junit.xml");
  const { checks } = JSON.parse(red.out) as { checks: readonly { readonly report: string }[] };
  const [report = ""] = pathsIn(checks[0]?.report ?? "").map((path) => path.slice(path.indexOf("results/")));
  expect(report).toMatch(/report\.html$/);
  expect(readFileSync(join(project.cwd, "junit.xml"), "utf8")).toContain(`report: ${report}`);
  expect(readFileSync(join(project.cwd, "results/ci/summary.html"), "utf8")).toContain(report.replace("results", ".."));

  await reader.perform("minos report results");
  await reader.followOffers();

  await reader.fixBug();
  await reader.perform("minos ci");
  await reader.followOffers();
}
