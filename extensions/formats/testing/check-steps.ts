// Writes a few steps as a file of Jepsen, and runs `minos check` on it.
import { expect } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";

/** Each step is `function|value of the call|value of the answer|outcome`. */
const ednOf = (steps: readonly string[]): string =>
  steps
    .map((step, place) => {
      const [name, input, output = input, outcome = "ok"] = step.split("|");
      const process = name === "watch" || name === "events" ? steps.length : place;
      const line = (type: string, value = "nil") =>
        `{:type :${type}, :f :${name}, :process ${process}, :value ${value}}\n`;
      return line("invoke", input) + line(outcome, output);
    })
    .join("");

/** The model with its options, a part of the output, the exit code, and the steps of the file. */
export type CheckedSteps = readonly [options: string, message: string, code: number, steps: readonly string[]];

export async function expectCheckSays(...[options, message, code, steps]: CheckedSteps): Promise<void> {
  const result = await folderWith({ "h.edn": ednOf(steps) }).minos("check", "h.edn", "--model", ...options.split(" "));
  expect([result.code, result.out.replaceAll(/\s+/g, " ")]).toEqual([code, expect.stringContaining(message)]);
}
