// Recognises the histories of watches and logs in files that state no model.
import { certainly, needsChoice, type Detector, type HistoryFacts, type ObjectKind } from "../../plan/index.js";

function detectWatches({ functions }: HistoryFacts): ObjectKind | null {
  const changesEntries = functions.has("put-entry") || functions.has("change-entries");
  return changesEntries ? certainly("the operations change and watch entries", "watch") : null;
}

function detectLogs({ samples }: HistoryFacts): ObjectKind | null {
  const example = samples.find(({ function: name }) => ["send", "poll", "subscribe", "assign"].includes(name));
  if (example === undefined) return null;

  const log = { model: "offset-log", when: "each key is a log" };
  return { ...needsChoice("the operations send and poll messages", example, log), keyedOrNot: true };
}

export const detectors: readonly Detector[] = [
  { place: 20, detect: detectWatches },
  { place: 50, detect: detectLogs },
];
