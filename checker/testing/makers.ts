// Helpers for the tests of checkers that build their operations with the makers of builders.ts.
import type { JsonValue, Operation } from "../../history/index.js";
import type { CheckerResult } from "../common/verdict.js";
import { operation } from "./builders.js";

export type Maker = (index: number) => Operation;
export const add =
  (input: JsonValue, from: number, to: number | null, output: JsonValue = null): Maker =>
  (index) =>
    operation(index, "add", input, output, from, to);
export const remove =
  (input: JsonValue, from: number, to: number | null): Maker =>
  (index) =>
    operation(index, "remove", input, null, from, to);
export const failed =
  (maker: Maker): Maker =>
  (index) => ({ ...maker(index), outcome: "fail", output: null });
export const by =
  (process: number, maker: Maker): Maker =>
  (index) => ({ ...maker(index), process });

/** `class/shape` of each violation, and the operations. */
export function reported({ violations }: CheckerResult): readonly string[] {
  return violations.map(
    ({ fingerprint, checker, operations: core }) => `${fingerprint.replace(`/${checker}/`, ": ")} ${core.join("+")}`,
  );
}
