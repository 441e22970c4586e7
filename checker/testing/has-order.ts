import type { CheckerResult, Validity } from "../common/verdict.js";

/** Whether a history has a linearization. An oracle says so also of a history that observes nothing. */
export const hasOrder = ({ valid, unknown }: Pick<CheckerResult, "valid" | "unknown">): Validity =>
  valid === "unknown" && unknown.every(({ code }) => code === "nothing-to-judge") ? true : valid;
