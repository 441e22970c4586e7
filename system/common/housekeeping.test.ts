import { expect, test } from "vitest";
import { Housekeeping } from "./housekeeping.js";

function tasksAfter(operationCount: number, interval: number | undefined): readonly string[] {
  const begun: string[] = [];
  const housekeeping = new Housekeeping<null>([
    async (_, serial) => begun.push(`purge ${serial}`),
    (_, serial) => {
      begun.push(`expire ${serial}`);
      throw new Error("the connection is closed");
    },
  ]);
  for (let count = 0; count < operationCount; count += 1) housekeeping.countOperation(null, interval);
  return begun;
}

test("the tasks take turns, also after one has failed", () => {
  expect(tasksAfter(10, 3)).toEqual(["purge 1", "expire 2", "purge 3"]);
});

test("a run without the threshold has no tasks", () => {
  expect(tasksAfter(10, undefined)).toEqual([]);
});

test("the interval 0 turns the tasks off", () => {
  expect(tasksAfter(10, 0)).toEqual([]);
});
