// Says which consistency models make promises within a session, for gets and puts and for transactions alike.
import { allowsStaleReads } from "../../../checker/common/consistency.js";
import { isolationLevels } from "../../../checker/common/isolation.js";
import { levelRules } from "../../transactions/checker/common/levels.js";

/** Whether the model orders the operations of a session. A model that follows real time needs no sessions for that. */
export function hasSessions(name: string | undefined): boolean {
  const level = isolationLevels.find((candidate) => candidate === name);
  return level === undefined
    ? allowsStaleReads(name) && name !== "eventual"
    : levelRules[level].precedence === "process";
}
