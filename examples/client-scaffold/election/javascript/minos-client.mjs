// A candidate of an election, for Minos (docs/applications.md#elections-and-locks). Fill in the two TODOs.
import { fillIn, serve } from "./minos.mjs";

// TODO: State the lease of your library. Faults last up to three times as long.
const leaseMs = 2000;

function compete(_server, _key, _leaseMs, _candidate) {
  // TODO: Let your library compete for the lock `key` at server.host, in the background and for ever.
  // It must call candidate.elected() where your application begins to lead, and candidate.deposed() where it stops.
  fillIn("compete()");
}

class Candidate {
  /** The number of the current tenure, or null while this candidate does not lead. */
  tenure = null;
  #tenures = 0;

  elected() {
    this.#tenures += 1;
    this.tenure = this.#tenures;
  }

  deposed() {
    this.tenure = null;
  }
}

const candidates = new Map();

function leads(server, key, input) {
  // A process joins the election only now, because Minos also opens processes that are no candidates.
  if (!candidates.has(key)) {
    candidates.set(key, new Candidate());
    compete(server, key, input.lease_ms, candidates.get(key));
  }
  return candidates.get(key).tenure;
}

await serve({
  connect: (server) => server,
  functions: { leads },
  workload: { name: "election", options: { lease_ms: leaseMs } },
});
