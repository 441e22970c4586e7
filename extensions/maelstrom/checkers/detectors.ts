// Recognises the histories of Maelstrom's workloads, and of their counterparts in Jepsen, in files that state no model.
import {
  certainly,
  needsChoice,
  usesOnly,
  type Detector,
  type HistoryFacts,
  type ObjectKind,
} from "../../../plan/index.js";

function detectEchoOrBroadcast(facts: HistoryFacts): ObjectKind | null {
  const [example] = facts.samples;
  if (example === undefined) return null;

  if (usesOnly(facts, "echo")) return certainly("the operations are echoes", "echo");
  if (!facts.functions.has("broadcast") || !usesOnly(facts, "broadcast", "get")) return null;

  const eventualSet = { model: "eventual-set", when: "only the final reads must show all elements" };
  return needsChoice("the operations broadcast messages", example, eventualSet);
}

export const detectors: readonly Detector[] = [{ place: 30, detect: detectEchoOrBroadcast }];
