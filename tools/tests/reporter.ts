// Prints progress and failures, and writes the tally into the file that MINOS_TALLY names.
import { writeFileSync } from "node:fs";
import { MinimalReporter, type TestModule, type TestSpecification, type Vitest } from "vitest/node";
import { isNightly } from "../../test/testing/cases.js";
import { slowestFirst, type Tally } from "./tally.js";

type RunEnd = Parameters<MinimalReporter["onTestRunEnd"]>;

const progressEveryMs = isNightly ? 120_000 : 20_000;

const firstLine = (errors: readonly { readonly message: string }[] = []): string =>
  errors[0]?.message.split("\n")[0] ?? "";

function tallyOf([modules, unhandled]: RunEnd): Tally {
  const failed: string[] = unhandled.map((error) => `unhandled: ${firstLine([error])}`);
  const skipped: string[] = [];
  let passed = 0;
  for (const module of modules) {
    const file = module.relativeModuleId;
    // A file that does not load, or a hook that throws, fails no test.
    for (const suite of [module, ...module.children.allSuites()])
      if (suite.errors().length > 0) failed.push(`${file}: ${firstLine(suite.errors())}`);
    for (const test of module.children.allTests()) {
      const { state, errors } = test.result();
      if (state === "passed") passed += 1;
      else if (state === "failed") failed.push(`${file}: ${test.fullName}\n    ${firstLine(errors)}`);
      else skipped.push(`${file}: ${test.fullName}`);
    }
  }
  const times = modules.map((module) => [module.relativeModuleId, Math.round(module.diagnostic().duration)] as const);
  return { passed, failed, skipped, tookMsByFile: slowestFirst(times) };
}

export default class ShortReporter extends MinimalReporter {
  #files = 0;
  #ended = 0;
  readonly #running = new Set<string>();
  #timer: NodeJS.Timeout | undefined;

  /** Leaves out the banner. */
  override onInit(vitest: Vitest): void {
    this.ctx = vitest;
  }

  override onTestRunStart(files: readonly TestSpecification[]): void {
    super.onTestRunStart(files);
    this.#files = files.length;
    // The real tests have several vitests at once, and their runner prints one line for all of them.
    if (process.env["MINOS_TEST_PROGRESS"] === "0") return;

    // The line names the files under way, so that one which hangs can be found.
    const tell = (): void => this.log(`  ${this.#ended} of ${this.#files} files; now ${[...this.#running].join(", ")}`);
    this.#timer = setInterval(tell, progressEveryMs).unref();
  }

  override onTestModuleQueued(module: TestModule): void {
    this.#running.add(module.relativeModuleId);
  }

  override onTestModuleEnd(module: TestModule): void {
    super.onTestModuleEnd(module);
    this.#running.delete(module.relativeModuleId);
    this.#ended += 1;
  }

  override onTestRunEnd(...end: RunEnd): void {
    clearInterval(this.#timer);
    // A filter may leave one kind without files. The summary says so if no kind had any.
    if (this.#files > 0) super.onTestRunEnd(...end);
    const file = process.env["MINOS_TALLY"];
    if (file !== undefined) writeFileSync(file, JSON.stringify(tallyOf(end), null, 2));
  }

  /** The command prints one summary for all its parts. */
  override reportTestSummary(): void {}
}
