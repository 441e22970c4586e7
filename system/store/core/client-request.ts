// Validates a client's request before the core uses it. Requests come from the network, so their types prove nothing,
// and a malformed one that reached the log would be applied by every replica.
import { stepActions, type ClientRequest, type KvOperation } from "./interface.js";

/** The longest key, in UTF-16 units. */
const KEY_LENGTH_MAX = 4096;
/** The longest string value, in UTF-16 units. */
const VALUE_LENGTH_MAX = 1_000_000;
/** The most steps (reads, writes and appends) that one transaction may have. */
const STEPS_MAX = 256;
/** The greatest number of a request within its session. The log keeps these numbers in 32 bits. */
const NUMBER_MAX = 0xffff_ffff;

export function isWellFormed(request: ClientRequest): boolean {
  if (!isNatural(request.id)) return false;
  switch (request.type) {
    case "hello":
      return true;
    case "open-session":
      return isNatural(request.group);
    case "members":
      return isNatural(request.group) && isNatural(request.epoch) && isNatural(request.change?.node ?? 0);
    case "operation":
      return (
        isNatural(request.group) &&
        isNatural(request.session) &&
        isNatural(request.number) &&
        request.number >= 1 &&
        request.number <= NUMBER_MAX &&
        isNatural(request.acknowledgedBelow) &&
        request.acknowledgedBelow <= request.number &&
        isOperation(request.operation)
      );
    default:
      return false;
  }
}

/** Whether the value is a safe integer of at least 0. */
function isNatural(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

function isOperation(operation: KvOperation): boolean {
  if (typeof operation !== "object" || operation === null) return false;
  if (!isKey(operation.key)) return false;
  switch (operation.function) {
    case "get":
      return true;
    case "put":
      return isValue(operation.value);
    case "cas":
      return isValue(operation.expected) && isValue(operation.new);
    case "transaction":
      return Array.isArray(operation.steps) && operation.steps.length <= STEPS_MAX && operation.steps.every(isStep);
    default:
      return false;
  }
}

const isKey = (key: unknown): boolean => typeof key === "string" && key.length <= KEY_LENGTH_MAX;

/** Whether this is a step of a transaction, which has the form [action, key, value]. */
const isStep = (step: unknown): boolean =>
  Array.isArray(step) && stepActions.some((action) => action === step[0]) && isKey(step[1]) && isValue(step[2]);

function isValue(value: unknown): boolean {
  if (typeof value === "string") return value.length <= VALUE_LENGTH_MAX;
  if (typeof value === "number") return Number.isFinite(value);
  return value === null || typeof value === "boolean";
}
