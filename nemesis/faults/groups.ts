// Finds the groups that a fault may disturb, before its targets are resolved.
import type { GroupLayout } from "../../cluster/index.js";
import type { Fault } from "./index.js";
import { isMember, namesOf } from "./roles.js";

export function groupsDisturbed(fault: Fault, groups: readonly GroupLayout[]): ReadonlySet<number> | "all" {
  if ("scope" in fault) return fault.scope === "all" || fault.group === "random" ? "all" : new Set([fault.group]);
  if ("target" in fault && fault.target.by !== "name") {
    const { target } = fault;
    return "group" in target && target.group !== "random" ? new Set([target.group]) : "all";
  }
  const names = namesOf(fault);
  return new Set(groups.filter((group) => names.some((name) => isMember(name, group))).map(({ group }) => group));
}
