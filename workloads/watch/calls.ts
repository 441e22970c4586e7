// The form of the four functions of `watch`. docs/models.md describes them.
import { watchFunctions } from "../../cluster/index.js";
import { fieldOf, type JsonValue, type Operation } from "../../history/index.js";

const has = (input: JsonValue, field: string, type: string): boolean => typeof fieldOf(input, field) === type;
const isRevision = (value: unknown): boolean => Number.isSafeInteger(value) && Number(value) > 0;
const isEvent = (value: unknown): boolean =>
  Array.isArray(value) && value.length === 3 && isRevision(value[0]) && typeof value[1] === "string";

/** What is wrong with the form of an operation, or null. */
export function validateWatchOperation(
  operation: Pick<Operation, "function" | "input" | "outcome" | "output">,
): string | null {
  return problemOfInput(operation.function, operation.input) ?? problemOfAnswer(operation);
}

export function problemOfInput(name: string, input: JsonValue): string | null {
  switch (name) {
    case "put-entry":
      return has(input, "name", "string") && (has(input, "value", "number") || has(input, "value", "string"))
        ? null
        : "put-entry takes {name, value}: a text, and a number or a text";
    case "delete-entry":
      return has(input, "name", "string") ? null : "delete-entry takes {name}: a text";
    case "watch":
      return has(input, "watcher", "number") && isRevision(fieldOf(input, "from"))
        ? null
        : "watch takes {watcher, from}: a number, and a revision from 1";
    case "events":
      return has(input, "watcher", "number") ? null : "events takes {watcher}: a number";
    default:
      return `function "${name}" is not one of ${watchFunctions.join(", ")}`;
  }
}

export function problemOfAnswer({
  function: name,
  outcome,
  output,
}: Pick<Operation, "function" | "outcome" | "output">): string | null {
  if (outcome !== "ok" || name === "watch" || (name === "delete-entry" && output === null)) return null;
  if (name !== "events") return isRevision(output) ? null : `${name} answers its revision, a whole number from 1`;
  const events = fieldOf(output, "events");
  return Array.isArray(events) && events.every(isEvent) && isRevision(fieldOf(output, "oldest") ?? 1)
    ? null
    : "events answers {events: [[revision, name, value], …]}, and after a compaction also {oldest: revision}";
}
