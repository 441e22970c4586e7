// A typed model of a bank account, and sample operations, for the tests of `check`.
import { defineModel } from "../models/define-model.js";

export type AccountFunctions = {
  readonly deposit: { readonly input: number; readonly output: null };
  readonly withdraw: { readonly input: number; readonly output: "done" | "too little" };
  readonly balance: { readonly input: null; readonly output: number };
};

export const account = defineModel<number, AccountFunctions>({
  name: "account",
  initial: () => 0,
  step(balance, operation) {
    switch (operation.function) {
      case "deposit":
        return { state: balance + operation.input };
      case "withdraw":
        if (operation.outcome === "info")
          return { state: balance < operation.input ? balance : balance - operation.input };
        if (balance < operation.input) return operation.output === "too little" ? { state: balance } : "illegal";
        return operation.output === "done" ? { state: balance - operation.input } : "illegal";
      case "balance":
        return operation.outcome === "info" || operation.output === balance ? { state: balance } : "illegal";
    }
  },
  isRead: (operation) => operation.function === "balance",
});

export const deposit = { process: 0, function: "deposit", input: 10, output: null, callNs: 0, returnNs: 1 } as const;
export const withdrawn = {
  process: 1,
  function: "withdraw",
  input: 7,
  output: "done",
  callNs: 2,
  returnNs: 5,
} as const;
export const balanceOf = (output: number, callNs: number) =>
  ({ process: 2, function: "balance", input: null, output, callNs, returnNs: callNs + 1 }) as const;
