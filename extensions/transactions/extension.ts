// Tests transactions against isolation levels.
import type { Extension } from "../../library/extension.js";
import { listAppend, rwRegister } from "./workloads.js";

export const extension = {
  name: "transactions",
  workloads: { listAppend, rwRegister },
} satisfies Extension;
