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

interface RegisterSpecification extends RegisterShape, Pick<Workload, "description" | "listing" | "prefers"> {
  /** The default share of gets among the operations. */
  readonly readShare: number;
  /** The default share of cas among the operations, or null for a workload that never calls cas. */
  readonly casShare: number | null;
  /** The default share of keys whose values come from `domain`. */
  readonly smallDomainShare: number;
}

/** What differs in a register workload that calls these functions, and also deletes its keys. */
const traitsWithDeletes = (functions: readonly string[]) => ({
  checker: linearizable("kv"),
  functions: [...functions, "delete"],
  overwrites: ["put", "delete"],
  requirementsBeyond: withoutStaleReads(),
});

function registerWorkload(specification: RegisterSpecification): Workload {
  const { name, description, listing, prefers, roam, retire, casShare } = specification;
  const table: readonly OptionDeclaration[] = [
    share("read_share", specification.readShare, "share of the operations that are a `get`"),
    ...(casShare === null
      ? []
      : [share("cas_share", casShare, "share of the operations that are a `cas`; the rest are a `put`")]),
    share(
      "small_domain_share",
      specification.smallDomainShare,
      "share of the keys that reuse a few values, such as A, B and C",
    ),
    share("follow_up_share", 0.5, "share of the reads that go to a key that was just written, through another node"),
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

  const functions = casShare === null ? ["get", "put"] : ["get", "put", "cas"];
  return generatedWorkload(
    {
      name,
      description,
      listing,
      checker: linearizable("cas-register"),
      functions,
      ...(specification.deleteShare === undefined ? {} : traitsWithDeletes(functions)),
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
  listing: { place: 10, placeAsDefault: 1 },
  description:
    "Clients read, write and compare-and-set several keys, which are spread evenly over the groups. This is the " +
    "default workload, and it looks for stale reads, lost writes and requests that run twice.\n\n" +
    "On some keys, no value is written twice, so each read shows which write it saw. On the other keys, `cas` " +
    "cycles through the values A, B and C, so a `cas` that runs twice breaks the cycle. To catch a replica that " +
    "is behind, a read often follows a write at once through another node. One client of each node only reads, " +
    "so that the node is still asked while writes hang there.",
  ...standardMix,
});

export const readWrite = registerWorkload({
  name: "read-write",
  listing: { place: 210, placeAsDefault: 2 },
  description:
    "This is `register` for a system without `cas`. No value is written twice, so each read shows which write " +
    "it saw.\n\n" +
    "Under a consistency model that allows stale reads, a second operation follows each operation at once, to " +
    "[provoke anomalies between keys](models.md#the-load). The operations of a `burst` then each draw their own " +
    "key.",
  ...standardMix,
  readShare: 0.6,
  casShare: null,
  smallDomainShare: 0,
});

export const registerSmall = registerWorkload({
  name: "register-small",
  listing: { place: 20 },
  description:
    "This variant of `register` looks for requests that run twice or late. Each key has only two values: `cas` " +
    "switches between A and B, and `put` writes either. Almost every request would also succeed a second time, " +
    "so a repeated request usually takes effect, and shows in the history.",
  prefers: { keys: 4 },
  readShare: 0.4,
  casShare: 0.5,
  smallDomainShare: 1,
  domain: ["A", "B"],
  expectNewest: 0.85,
});

export const casContention = registerWorkload({
  name: "cas-contention",
  listing: { place: 30 },
  description:
    "Many clients compete for a few keys, almost only with `cas`. Each client expects the value that it saw " +
    "last, and tries to write a new one. If several clients expect the same value, only one of them may " +
    "succeed.",
  prefers: { keys: 2 },
  readShare: 0.15,
  casShare: 0.8,
  smallDomainShare: 0,
  domain: smallDomain,
  expectNewest: 0.95,
});

export const failover = registerWorkload({
  name: "failover",
  listing: { place: 100 },
  description:
    "This is `register` with clients that change their node, as real clients with a list of nodes do. They move " +
    "on after a missing answer, and sometimes without a reason, so their sessions continue across elections. To " +
    "find stale reads, use `register` instead, whose clients stay with a node that is cut off.",
  ...standardMix,
  roam: share("roam_share", 0.05, "share of operations before which a client changes the node without a reason"),
});

export const mixed = registerWorkload({
  name: "mixed",
  listing: { place: 110 },
  description:
    "This is `register` with keys that come and go. After a number of operations, a new key of the same group " +
    "replaces an old one, also during faults. Clients still read the old keys now and then, and at the end they " +
    "read them through every node.",
  ...standardMix,
  retire: wholeNumber("retire_after", 150, [1, 1_000_000], "number of operations after which a new key replaces a key"),
});

const deletesSpecification: RegisterSpecification = {
  name: "deletes",
  listing: { place: 220 },
  description:
    "This is `register` with clients that also delete keys, and create them again. No value is written twice, " +
    "so a read reveals a deleted value that has come back, for example after a restart or a catch-up.\n\n" +
    "A `delete` has no input. It answers `null`, whether or not the key existed. If the client has no " +
    "`cas`, the workload does without it, and has no option `cas_share`.",
  ...standardMix,
  casShare: 0.15,
  smallDomainShare: 0,
  deleteShare: 0.4,
};

export const deletes: Workload = {
  ...registerWorkload(deletesSpecification),
  withoutCas: registerWorkload({ ...deletesSpecification, casShare: null }),
};
