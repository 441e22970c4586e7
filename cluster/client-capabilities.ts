// Client faults depend only on the system's clients, so all clusters share these capabilities.
import type { Capability } from "./cluster.js";
import type { System } from "./system.js";

export function clientCapabilities(system: System): Readonly<Record<"client-death" | "repeat-requests", Capability>> {
  const reason = `${system.name} does not say that its clients can send a request again, byte for byte`;
  return {
    "client-death": { able: true },
    "repeat-requests": system.repeatsRequests === true ? { able: true } : { able: false, reason },
  };
}
