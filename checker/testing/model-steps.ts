// Asks a model about one operation, for the tables of its refusals, steps and reads.
import type { JsonValue, Operation } from "../../history/index.js";
import { resolveModel } from "../models/index.js";
import { operation } from "./builders.js";

type Outcome = Operation["outcome"];
export type Asked = readonly [name: string, input: JsonValue, output: JsonValue, outcome?: Outcome];

function operationOf([name, input, output, outcome = "ok"]: Asked): Operation {
  return operation(0, name, input, output, 0, outcome === "info" ? null : 1, { outcome });
}

/** What a model says of one operation in a state. */
export function asked(model: string, initial: JsonValue, row: Asked) {
  return resolveModel(model).open((opened) => {
    const state = opened.initial(initial);
    const after = opened.step(state, operationOf(row));
    if (after === "illegal") return "illegal";
    return opened.describe?.(after.state) ?? opened.identify(after.state);
  });
}

export const refused = (model: string, row: Asked) =>
  resolveModel(model).open((opened) => opened.validate(operationOf(row)));
export const isRead = (model: string, row: Asked) =>
  resolveModel(model).open((opened) => opened.isRead(operationOf(row)));
