// Tests transactions against isolation levels.
import type { Extension } from "../../library/extension.js";
import { listAppend, rwRegister } from "./workloads.js";
import { transactionModels } from "../../history/index.js";
import { isolation } from "./isolation.js";
import { verdictText } from "./isolation-text.js";
import { running } from "./running.js";

export const extension = {
  name: "transactions",
  workloads: { listAppend, rwRegister },
  models: transactionModels.map((model) => ({ checker: isolation("planned", model) })),
  verdictText,
  ...running,
} satisfies Extension;
