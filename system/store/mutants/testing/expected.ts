// How each mutant must show in a verdict.

/** Whether real processes can show the bug, judging by the code. Only runs show how often. */
interface RealCluster {
  /** `rarely`: within one round trip or fsync only. `no`: only if a disk loses or tears writes. */
  readonly shows: "yes" | "rarely" | "no" | "never";
  readonly why: string;
}

interface Expected {
  /** The checkers that find it, as in `Violation.checker`. */
  readonly checkers: readonly string[];
  /** The expected classes of the first violation. Any other class is a wrong diagnosis. */
  readonly classes: readonly string[];
  readonly realCluster: RealCluster;
}

const diverges = {
  checkers: ["agreement", "acknowledged", "linearizability"],
  classes: ["replica divergence", "lost write", "stale read", "forked CAS"],
} as const;

const lostData = {
  checkers: ["crash", "invariants", "ballots"],
  classes: ["crash", "lost write", "replica divergence"],
} as const;

const ofIsolation = {
  checkers: ["isolation"],
  realCluster: { shows: "yes", why: "concurrent transactions are enough" },
} as const;

const byId: Readonly<Record<string, Expected>> = {
  M01: {
    checkers: ["agreement", "acknowledged", "linearizability"],
    classes: ["replica divergence", "lost write", "stale read", "value from nowhere"],
    realCluster: { shows: "yes", why: "it is enough that a lagging follower wins the election after its leader" },
  },
  M02: {
    checkers: ["agreement", "availability"],
    classes: ["replica divergence", "stale read", "value from nowhere", "lost write", "unavailable"],
    realCluster: { shows: "yes", why: "isolating a leader through two elections under load is enough" },
  },
  M03: {
    checkers: ["agreement", "acknowledged", "linearizability"],
    classes: ["replica divergence", "lost write", "stale read", "value from nowhere"],
    realCluster: { shows: "yes", why: "leader changes among three nodes with one of them behind" },
  },
  M08: {
    checkers: ["catch-up", "agreement", "acknowledged", "linearizability", "availability"],
    classes: ["replica divergence", "lost write", "stale read", "value from nowhere", "unavailable"],
    realCluster: {
      shows: "yes",
      why: "a leader is cut off by stall, and its messages arrive late; a follower that takes them for new ones waits for that leader forever",
    },
  },
  M09: {
    checkers: ["agreement", "crash"],
    classes: ["replica divergence", "crash", "stale read", "lost write", "value from nowhere", "forked CAS"],
    realCluster: { shows: "yes", why: "connection resets while an old leader comes back" },
  },
  M11: {
    checkers: ["agreement", "acknowledged", "linearizability"],
    classes: ["replica divergence", "lost write", "stale read", "value from nowhere"],
    realCluster: { shows: "yes", why: "isolating the leader for an election time-out is enough" },
  },
  M13: {
    checkers: ["acknowledged", "linearizability"],
    classes: ["lost write", "value from nowhere", "read of a failed write"],
    realCluster: { shows: "yes", why: "isolating the leader is enough; the default plan finds it" },
  },
  M14: {
    checkers: ["linearizability"],
    classes: ["stale read"],
    realCluster: { shows: "yes", why: "isolating or pausing the leader is enough; the default plan finds it" },
  },
  M15: {
    checkers: ["linearizability"],
    classes: ["stale read"],
    realCluster: { shows: "yes", why: "load alone is enough; the default plan finds it" },
  },
  M16: {
    checkers: ["linearizability"],
    classes: ["stale read"],
    realCluster: { shows: "rarely", why: "the leader must die between an answer and its Decide" },
  },
  M18: {
    checkers: ["linearizability"],
    classes: ["stale read"],
    realCluster: { shows: "rarely", why: "it needs `reads=lease`, and a clock fault just after the cut" },
  },
  M19: {
    checkers: ["ballots", "agreement", "acknowledged", "linearizability"],
    classes: ["replica divergence", "lost write", "stale read", "value from nowhere"],
    realCluster: {
      shows: "yes",
      why: "a follower that has promised is killed before it hears from the new leader, and reports an older ballot afterwards",
    },
  },
  M20: {
    checkers: ["agreement", "acknowledged", "linearizability"],
    classes: ["replica divergence", "lost write", "stale read", "value from nowhere", "crash"],
    realCluster: { shows: "yes", why: "the ballot is never written, so kill -9 loses it" },
  },
  M21: {
    checkers: ["acknowledged", "linearizability", "agreement"],
    classes: ["lost write", "replica divergence", "stale read", "value from nowhere"],
    realCluster: {
      shows: "yes",
      why: "it takes a power cut after a disk that hangs, as in `examples/power-cut.yaml`",
    },
  },
  M22: {
    checkers: ["linearizability", "crash", "agreement"],
    classes: ["value from nowhere", "crash", "replica divergence"],
    realCluster: { shows: "no", why: "if a process is killed, the kernel still finishes the write" },
  },
  M24: {
    checkers: ["agreement", "acknowledged", "linearizability"],
    classes: ["replica divergence", "lost write", "stale read", "value from nowhere"],
    realCluster: {
      shows: "rarely",
      why: "kill -9 must hit between two writes, within far less than a millisecond, and the leader must go before it repairs the log",
    },
  },
  M26: {
    checkers: ["agreement", "acknowledged", "linearizability", "availability"],
    classes: [
      "replica divergence",
      "lost write",
      "unavailable",
      "stale read",
      "value from nowhere",
      "crash",
      "forked CAS",
    ],
    realCluster: {
      shows: "rarely",
      why:
        "divergence needs a partition between two candidates and a restart of the third node between their rounds; a candidate that never " +
        "steps down leaves only its own clients without answers, which a verdict on the whole group does not count",
    },
  },
  M30: {
    checkers: ["availability", "catch-up"],
    classes: ["unavailable"],
    realCluster: {
      shows: "yes",
      why: "short resets of a leader's links under load, to so many followers that the rest is not a majority",
    },
  },
  "M30+M31": {
    checkers: ["agreement", "acknowledged", "linearizability"],
    classes: ["replica divergence", "lost write", "stale read", "value from nowhere", "crash", "forked CAS"],
    realCluster: { shows: "yes", why: "one reset of a leader's link under load is enough" },
  },
  M31: {
    checkers: ["catch-up", "agreement", "acknowledged", "linearizability", "availability"],
    classes: ["replica divergence", "lost write", "stale read", "value from nowhere", "unavailable"],
    realCluster: {
      shows: "yes",
      why: "a follower with slow links, whose own connections end again and again, starts over while the leader still answers",
    },
  },
  M33: {
    checkers: ["linearizability"],
    classes: ["resurrected write"],
    realCluster: { shows: "yes", why: "lost answers and retries; the default plan finds it" },
  },
  M34: {
    checkers: ["invariants", "linearizability"],
    classes: ["replica divergence", "resurrected write"],
    realCluster: { shows: "rarely", why: "a snapshot must fall between a request and its repetition" },
  },
  M38: {
    checkers: ["invariants", "agreement"],
    classes: ["replica divergence"],
    realCluster: { shows: "yes", why: "a kill after the first snapshot is enough" },
  },
  M41: {
    checkers: ["ballots", "agreement", "acknowledged", "linearizability"],
    classes: ["replica divergence", "lost write", "stale read", "value from nowhere", "crash"],
    realCluster: {
      shows: "yes",
      why: "a leader is killed and returns before the others notice, and continues to lead",
    },
  },
  M42: {
    ...diverges,
    realCluster: { shows: "rarely", why: "the request must reach a leader that is cut off and still leads" },
  },
  M47: {
    checkers: ["availability"],
    classes: ["unavailable"],
    realCluster: { shows: "yes", why: "killing the leader is enough" },
  },
  M48: {
    checkers: ["availability"],
    classes: ["unavailable"],
    realCluster: {
      shows: "rarely",
      why: "if all links lead to one follower, the bug shows as a long election; but the verdict of a real run judges only the time after the faults",
    },
  },
  M50: {
    checkers: ["linearizability"],
    classes: ["read of a failed write"],
    realCluster: { shows: "yes", why: "any fault that delays answers beyond the operation's time-out" },
  },
  M51: {
    ...ofIsolation,
    classes: ["G-single"],
  },
  M52: {
    ...ofIsolation,
    classes: ["G0", "G1c", "G-single", "G0-process", "G0-realtime", "G-single-process", "G-single-realtime"],
  },
  M53: {
    ...ofIsolation,
    classes: ["lost update"],
  },
  M60: {
    ...lostData,
    realCluster: {
      shows: "rarely",
      why: "a crash point must fail the sync, and the power must go before the next one",
    },
  },
  M61: {
    ...lostData,
    realCluster: { shows: "no", why: "a local file takes a whole write unless the disk is full" },
  },
  M62: {
    checkers: ["availability", "invariants"],
    classes: ["unavailable"],
    realCluster: { shows: "yes", why: "any partition that ends connections shows it" },
  },
  M63: {
    checkers: ["invariants"],
    classes: ["replica divergence"],
    realCluster: { shows: "no", why: "the node also closes the old socket, and only a simulation sees the order" },
  },
  M64: {
    ...lostData,
    realCluster: { shows: "rarely", why: "the crash must hit the one snapshot in 8 MB of log that ends a segment" },
  },
  M65: {
    checkers: ["invariants", "agreement", "linearizability"],
    classes: ["replica divergence", "lost write", "stale read"],
    realCluster: { shows: "rarely", why: "the node must die between two pieces of a snapshot" },
  },
  M66: {
    ...lostData,
    realCluster: { shows: "no", why: "ext4 commits the name with the next sync of any metadata, or within seconds" },
  },
  M70: {
    ...diverges,
    realCluster: { shows: "yes", why: "removing the leader is enough" },
  },
  M71: {
    ...diverges,
    realCluster: { shows: "rarely", why: "the added node must lead before the keys are written again" },
  },
  M72: {
    ...diverges,
    realCluster: { shows: "rarely", why: "the removed node must lead one side of a partition" },
  },
  M73: {
    ...diverges,
    realCluster: { shows: "rarely", why: "two requests must arrive within one round trip, or during a partition" },
  },
  M74: {
    ...diverges,
    realCluster: { shows: "rarely", why: "the other node with the write must be away when the wiped one returns" },
  },
  M80: {
    checkers: ["linearizability"],
    classes: ["stale read"],
    realCluster: { shows: "yes", why: "isolating or pausing the leader is enough" },
  },
  M81: {
    checkers: ["linearizability"],
    classes: ["stale read"],
    realCluster: { shows: "rarely", why: "a process must restart and vote within one lease" },
  },
  M82: {
    checkers: ["invariants", "crash"],
    classes: ["lost write", "replica divergence", "crash"],
    realCluster: { shows: "yes", why: "a kill after a snapshot under load is enough" },
  },
  M83: {
    checkers: ["linearizability"],
    classes: ["resurrected write", "forked CAS", "value from nowhere", "stale read", "lost write"],
    realCluster: { shows: "rarely", why: "it needs a small `sessions`, and an expiry between two attempts" },
  },
  M84: {
    checkers: ["invariants", "linearizability"],
    classes: ["replica divergence", "lost write", "stale read"],
    realCluster: { shows: "rarely", why: "it needs a small `sessions`, and that node must lead later" },
  },
  M85: {
    checkers: ["invariants", "agreement", "acknowledged", "linearizability"],
    classes: ["replica divergence", "lost write"],
    realCluster: { shows: "yes", why: "a follower must catch up after the first 1,024 commands" },
  },
  M86: {
    checkers: ["invariants", "agreement", "catch-up", "acknowledged", "linearizability"],
    classes: ["replica divergence", "unavailable"],
    realCluster: { shows: "rarely", why: "it needs a high rate, and a `snapshot-every` above 8,192" },
  },
  M87: {
    checkers: ["invariants", "linearizability"],
    classes: ["replica divergence", "lost write", "stale read"],
    realCluster: { shows: "yes", why: "a node must lag for three seconds, and lead later" },
  },
  M88: {
    checkers: ["invariants", "linearizability"],
    classes: ["replica divergence", "lost write", "stale read"],
    realCluster: { shows: "yes", why: "it needs a small `sessions`, and a change of leader" },
  },
  M89: {
    checkers: ["linearizability"],
    classes: ["read of a failed write", "value from nowhere"],
    realCluster: { shows: "yes", why: "it needs a small `pending`, and followers that pause" },
  },
  M90: {
    checkers: ["invariants", "agreement", "acknowledged", "linearizability"],
    classes: ["replica divergence", "lost write", "stale read"],
    realCluster: { shows: "yes", why: "it needs `--replication 5`, and a partition into halves" },
  },
  M91: {
    checkers: ["invariants", "agreement", "acknowledged", "linearizability"],
    classes: ["replica divergence", "lost write", "stale read"],
    realCluster: { shows: "yes", why: "it needs `--replication 7`, and a partition into halves" },
  },
  M92: {
    checkers: ["linearizability"],
    classes: ["stale read"],
    realCluster: { shows: "rarely", why: "the leader must read the held answers before the news of its successor" },
  },
  M93: {
    checkers: ["linearizability"],
    classes: ["stale read"],
    realCluster: { shows: "rarely", why: "the leader must read the held answers before the news of its successor" },
  },
  C1: {
    checkers: [],
    classes: [],
    realCluster: { shows: "never", why: "it is not a bug" },
  },
  C2: {
    checkers: [],
    classes: [],
    realCluster: { shows: "never", why: "it is not a bug" },
  },
};

/** Throws if the mutant has no entry. */
export function expectedOf(id: string): Expected {
  const found = byId[id];
  if (found === undefined) throw new Error(`add ${id} to system/store/mutants/testing/expected.ts`);
  return found;
}
