// Keeps the *accounts* of a hunt: the processor time that each size, each workload and each family has had.
//
// The clusters of a hunt share the processors and some of Minos' processes, so the kernel cannot say what one trial has cost.
// Its processor time is therefore estimated from what the trial has measured: how long its nodes have lived, and how many
// operations they have served. A run that is under way is charged in advance, so that the runs beside it get other families.
import { leadingAmong, traitsIn, type EndedTurn, type Search, type TrialEffort, type Turn } from "./turns.js";

/** The processor time of a node's second and of an operation, with Minos' own part. Only their ratio matters. */
const processorMsPer = { nodeSecond: 50, operation: 4.5 };
/** Until trials have ended, one is taken to have so many operations, and to last so many times a run's overhead. */
const firstGuess = { operations: 500, overheads: { group: 2, singleNode: 0.6 } };
/** A run is taken to have at least this many trials, because it begins that many even after its time limit. */
const minTrialsPerRun = 3;
const minTrialMs = 1_000;

interface Charge {
  readonly nodes: number;
  readonly workloads: readonly string[];
  /** Null for time in which no family has had a trial. */
  readonly family: string | null;
  readonly ms: number;
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

const processorMsOf = ({ lengthMs, operations }: TrialEffort, nodes: number): number =>
  (processorMsPer.nodeSecond * nodes * lengthMs) / 1000 + processorMsPer.operation * operations;

/** A single node has no peers, so its trials are shorter, and reach little of what the same family reaches in a group. */
const areAlike = (nodes: number, otherNodes: number): boolean => (nodes === 1) === (otherNodes === 1);

export class Accounts {
  readonly #usualTrials = new Map<number, TrialEffort>();
  readonly #charges: readonly Charge[];

  constructor(private readonly search: Search) {
    this.#charges = [
      ...search.ended.flatMap((turn) => this.#chargesOfEnded(turn)),
      ...search.underWay.flatMap((turn) => this.#chargesInAdvance(turn)),
    ];
  }

  /** The processor time of a usual trial on this many nodes. */
  trialMs(nodes: number): number {
    return processorMsOf(this.#usualTrial(nodes), nodes);
  }

  /** How many trials a run will probably get through. */
  expectedTrials({ nodes, lengthMs }: Pick<Turn, "nodes" | "lengthMs">): number {
    return Math.max(minTrialsPerRun, Math.round(lengthMs / this.#usualTrial(nodes).lengthMs));
  }

  ofSize(nodes: number): number {
    return this.#total((charge) => charge.nodes === nodes);
  }

  ofFamily(family: string, nodes: number): number {
    const spentMs = this.#total((charge) => charge.family === family && areAlike(charge.nodes, nodes));
    return spentMs + this.#forFailures(nodes, ({ blamed }) => blamed?.family === family);
  }

  /** Only the time with these families counts, so that each family meets each workload. */
  ofWorkload(workload: string, nodes: number, families: readonly string[]): number {
    const spentMs = this.#total(
      ({ workloads, family }) => workloads.includes(workload) && (family === null || families.includes(family)),
    );
    return spentMs + this.#forFailures(nodes, ({ blamed }) => blamed?.workload === workload);
  }

  #total(counts: (charge: Charge) => boolean): number {
    return sum(this.#charges.filter(counts).map(({ ms }) => ms));
  }

  /**
   * The first failure costs one trial, the second two, and so on. So a first failure hardly counts, because where one bug is
   * there are often more, and a bug that keeps ending runs comes ever more seldom.
   */
  #forFailures(nodes: number, isBlamed: (turn: EndedTurn) => boolean): number {
    const failures = this.search.ended.filter(isBlamed).length;
    return (this.trialMs(nodes) * failures * (failures + 1)) / 2;
  }

  #usualTrial(nodes: number): TrialEffort {
    return this.#usualTrials.getOrInsertComputed(nodes, () => {
      const { ended, overheadMs } = this.search;
      const overheads = nodes === 1 ? firstGuess.overheads.singleNode : firstGuess.overheads.group;
      const guess = { lengthMs: overheads * overheadMs, operations: firstGuess.operations };
      const trials = [guess, ...ended.filter((turn) => areAlike(turn.nodes, nodes)).flatMap((turn) => turn.trials)];

      const meanOf = (field: keyof TrialEffort): number => sum(trials.map((trial) => trial[field])) / trials.length;
      return { lengthMs: Math.max(minTrialMs, meanOf("lengthMs")), operations: meanOf("operations") };
    });
  }

  /**
   * What cannot work must not stay the lowest account for ever. So a family that a run was made for pays for a trial even if it
   * has had none, and a run that has got nowhere is paid in full.
   */
  #chargesOfEnded(turn: EndedTurn): readonly Charge[] {
    const { nodes, workloads, families, trials, blamed } = turn;
    const ofTrials = trials.flatMap((trial) =>
      trial.families.map((family) => ({ family, ms: processorMsOf(trial, nodes) / trial.families.length })),
    );
    const ofMissed = leadingAmong(families, (family) => traitsIn(this.search.choices, nodes, family))
      .filter((family) => !ofTrials.some((charge) => charge.family === family))
      .map((family) => ({ family, ms: this.trialMs(nodes) }));
    const isWasted = trials.length === 0 && blamed === null;
    const ofWaste = isWasted ? [{ family: null, ms: this.expectedTrials(turn) * this.trialMs(nodes) }] : [];

    return [...ofTrials, ...ofMissed, ...ofWaste].map((charge) => ({ ...charge, nodes, workloads }));
  }

  /** A run gives each family one trial, and then goes by their weights. It may end early, so a later family pays less. */
  #chargesInAdvance(turn: Turn): readonly Charge[] {
    const { nodes, workloads, families } = turn;
    const weights = families.map((family) => {
      const { weight, place } = traitsIn(this.search.choices, nodes, family);
      return place === undefined ? weight : 0;
    });
    const furtherTrials = Math.max(0, this.expectedTrials(turn) - families.length);

    return families.map((family, position) => {
      const chanceOfFirstTrial = 1 - position / (2 * families.length);
      const trials = chanceOfFirstTrial + (furtherTrials * (weights[position] ?? 0)) / (sum(weights) || 1);
      return { nodes, workloads, family, ms: trials * this.trialMs(nodes) };
    });
  }
}
