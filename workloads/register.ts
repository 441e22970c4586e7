// The workloads on registers: get, put and cas over several keys. The load is designed so that each kind of bug shows
// in the history:
//
// - Some keys get unique values, so a read identifies its write. A lost, stale or resurrected
//   write cannot hide behind an equal value.
// - Other keys cycle A → B → C → A by cas. A cas that runs twice, or that two nodes grant, breaks
//   the cycle.
// - Reads follow writes at once, through other nodes. This catches a follower or deposed leader
//   that answers locally.
// - One thread of each node only reads, if the node has several. Writes hang on an isolated leader. If all threads
//   wrote, all would soon hang there, and none would be left to read a stale value from that leader.
// - Each key is written first, so that reads see more than the initial value.
//
// `register` does all of this. The other workloads add or stress one aspect.
import { allowsStaleReads, linearizable } from "../checker/index.js";
import { generatedWorkload, withoutStaleReads, type NumberOption } from "./generated-workload.js";
import { burstOption, shapeOptions } from "./load-shape.js";
import { share, wholeNumber, type OptionDeclaration } from "./options.js";
import { RegisterLoad, type RegisterShape } from "./register-load.js";
import type { Workload } from "./workload.js";

/** The values of a small-domain key, in the order in which cas cycles through them. */
export const smallDomain = ["A", "B", "C"] as const;

interface RegisterSpecification extends RegisterShape, Pick<Workload, "description" | "prefers"> {
  /** The default share of gets among the operations. */
  readonly readShare: number;
  /** The default share of cas among the operations, or null for a workload that never calls cas. */
  readonly casShare: number | null;
  /** The default share of keys whose values come from `domain`. */
  readonly smallDomainShare: number;
}

/** What differs in a register workload that also deletes its keys. */
const traitsWithDeletes = {
  checker: linearizable("kv"),
  functions: ["get", "put", "cas", "delete"],
  overwrites: ["put", "delete"],
  requirementsBeyond: withoutStaleReads(),
};

function registerWorkload(specification: RegisterSpecification): Workload {
  const { name, description, prefers, roam, retire, casShare } = specification;
  const table: readonly OptionDeclaration[] = [
    share("read_share", specification.readShare, "share of gets among the operations"),
    ...(casShare === null ? [] : [share("cas_share", casShare, "share of cas; what remains is put")]),
    share("small_domain_share", specification.smallDomainShare, "share of keys whose values come from a small domain"),
    share("follow_up_share", 0.5, "share of gets that read a key just written, through another node"),
    ...(roam === undefined ? [] : [roam]),
    ...(retire === undefined ? [] : [retire]),
    ...shapeOptions,
    burstOption,
  ];

  // A workload without cas lacks the option `cas_share`, but the generator asks for it.
  const withCasShare = (numberOption: NumberOption): NumberOption => {
    if (casShare !== null) return numberOption;
    return (option) => (option === "cas_share" ? 0 : numberOption(option));
  };

  return generatedWorkload(
    {
      name,
      description,
      checker: linearizable("cas-register"),
      functions: casShare === null ? ["get", "put"] : ["get", "put", "cas"],
      ...(specification.deleteShare === undefined ? {} : traitsWithDeletes),
      ...(retire === undefined ? {} : { createsKeys: true }),
      ...(prefers === undefined ? {} : { prefers }),
      ...(specification.smallDomainShare === 1 ? { repeatsValues: true } : {}),
    },
    table,
    (loadContext) => {
      // Under a consistency model that ignores real time, the checker compares the reads of a process with its own
      // writes. So each thread must both read and write, and none is kept for reads only.
      const allThreadsWrite = allowsStaleReads(loadContext.options.consistency);
      const options = allThreadsWrite ? { ...loadContext.options, allThreadsWrite } : loadContext.options;
      const numberOption = withCasShare(loadContext.numberOption);

      const load = new RegisterLoad({ ...loadContext, options, numberOption }, specification);
      return retire === undefined ? { load } : { load, keys: () => load.keys };
    },
    (numberOption) =>
      numberOption("read_share") + withCasShare(numberOption)("cas_share") > 1
        ? ["workload options read_share and cas_share are more than 1 together"]
        : [],
  );
}

const standardMix = { readShare: 0.45, casShare: 0.3, smallDomainShare: 0.5, domain: smallDomain, expectNewest: 0.85 };

export const register = registerWorkload({
  name: "register",
  description:
    "Clients read, write and compare-and-set several keys, spread evenly over the groups. On some keys no value is written twice, so each read shows which write it saw. On the others cas cycles through A, B and C, so a cas that runs twice breaks the cycle. Reads often follow a write through another node, and one client of each node only reads.",
  ...standardMix,
});

export const readWrite = registerWorkload({
  name: "read-write",
  description:
    "Like `register`, for a system without cas. No value is written twice, so each read shows which write it saw. Under a model that allows stale reads, each operation is followed at once by a second one, which [looks for anomalies between keys](models.md#the-load), and the operations of a burst draw their own keys.",
  ...standardMix,
  readShare: 0.6,
  casShare: null,
  smallDomainShare: 0,
});

export const registerSmall = registerWorkload({
  name: "register-small",
  description:
    "Each key has only two values: cas switches between A and B, and puts write either. Almost every request would also succeed a second time. So a request that runs twice or late usually takes effect, and the history can show it.",
  prefers: { keys: 4 },
  readShare: 0.4,
  casShare: 0.5,
  smallDomainShare: 1,
  domain: ["A", "B"],
  expectNewest: 0.85,
});

export const casContention = registerWorkload({
  name: "cas-contention",
  description:
    "Many clients compete for a few keys, almost only with cas. Each expects the value that it saw last, and writes a new one. If several expect the same value, only one may succeed.",
  prefers: { keys: 2 },
  readShare: 0.15,
  casShare: 0.8,
  smallDomainShare: 0,
  domain: smallDomain,
  expectNewest: 0.95,
});

export const failover = registerWorkload({
  name: "failover",
  description:
    "Like `register`, but clients change nodes: after a missing answer, and sometimes without a reason. Real clients with a list of nodes do the same. Their sessions continue across elections. To find stale reads, use `register`, where clients stay on one node.",
  ...standardMix,
  roam: share("roam_share", 0.05, "share of operations before which a client changes the node without a reason"),
});

export const mixed = registerWorkload({
  name: "mixed",
  description:
    "Like `register`, but keys come and go. After a number of operations, a new key of the same group replaces an old one, also during faults. Clients still read old keys now and then, and at the end through every node.",
  ...standardMix,
  retire: wholeNumber("retire_after", 150, [1, 1_000_000], "number of operations after which a new key replaces a key"),
});

export const deletes = registerWorkload({
  name: "deletes",
  description:
    "Like `register`, but clients also delete keys, and create them again. A `delete` has no input, and answers null whether or not the key existed. No value is written twice, so a read shows a deleted value that has come back, as after a restart or a catch-up.",
  ...standardMix,
  casShare: 0.15,
  smallDomainShare: 0,
  deleteShare: 0.4,
});
