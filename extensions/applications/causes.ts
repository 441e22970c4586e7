// Why the run of an application may be unknown.
import { defineCause } from "../../checker/index.js";

export const firstIdCause = defineCause("first-id", {
  comesBefore: "relay-bypassed",
  isMistakeInDescription: true,
  owner: "setup",
  code: "vacuous",
  meaning:
    "Before any fault, no id of an application had its effects and came to rest. Either no effect arrived, or the " +
    "application kept repeating calls that had succeeded.",
  advice:
    "minos logs --errors may show why the application does not finish its work; if one id only takes longer, raise " +
    "--recovery-bound (docs/applications.md#the-outside-service)",
});

export const slowLeaderCause = defineCause("slow-leader", {
  comesBefore: "client-broke-contract",
  owner: "system",
  code: "not-settled",
  meaning: "Two candidates led at once. The old leader was slow to answer, but no pause or starvation was measured.",
  advice:
    "let `leads` answer from memory, without a lock that the library holds during its requests; if it already does, " +
    "look for a long garbage collection or a blocked event loop in the candidate",
});

export const noHandoverCause = defineCause("no-handover", {
  comesBefore: "leader-kept",
  owner: "setup",
  code: "vacuous",
  meaning: "In a test of an election, the lead never passed from one candidate to another.",
  advice:
    "use faults that depose the leader: `--nemesis candidates`, or `minos hunt` if the library runs inside a " +
    "service; set the workload's option `lease_ms` to the lease that your library really uses",
});
