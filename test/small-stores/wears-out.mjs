// Runs wears_out.py. Of all runs in one working directory, only the first has the bug.
import { resolve } from "node:path";
import describeStore from "./system.mjs";

const store = describeStore({ variant: "wears_out" });

export default {
  ...store,
  launch: (context) => ({ ...store.launch(context), environment: { WORN_FILE: resolve("worn") } }),
};
