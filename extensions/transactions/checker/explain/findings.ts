// A finding is a proof that some level is broken, before it has been put into words. It is either a cycle of
// dependencies, or a flaw: an anomaly that needs no cycle (see common/flaws.ts). One bug of a database usually causes
// many findings. This file gives each its class, such as G1a or G-single-realtime, ranks them, and chooses the few that
// are worth showing.
import type { IsolationLevel } from "../../../../checker/index.js";
import { joinSessions, shapeOf } from "../common/cycles.js";
import type { Cycle } from "../common/engine.js";
import type { Facts } from "../common/facts.js";
import { flawRules, type Flaw } from "../common/flaws.js";
import { levelRules, precedences } from "../common/levels.js";
import { describeCycle, describeFlaw, type Description } from "./describe-anomaly.js";
import { Describer } from "./describer.js";
import type { AnomalyClass } from "../../counterexample.js";

export interface Finding {
  readonly class: AnomalyClass;
  /** A level that the finding breaks. */
  readonly level: IsolationLevel;
  /** The key for sorting, compared from the left. A worse or simpler finding has smaller numbers. */
  readonly rank: readonly number[];
  /** The transactions that the sentence names. */
  readonly named: readonly number[];
  /** The steps that prove the finding. */
  readonly steps: readonly number[];
  describe(describer: Describer): Description;
}

/**
 * Flaws and shapes of cycles, the worst first. The flaws that break every level are not listed: `indexOf` gives them
 * -1, which sorts them before all others.
 */
const worstFirst = [
  "G0",
  "aborted read",
  "appends out of order or aborted",
  "intermediate read",
  "G1c",
  "lost update",
  "non-repeatable read",
  "G-single",
  "G-nonadjacent",
  "G2-item",
];

export function findingOfFlaw({ transactionOf }: Facts, flaw: Flaw, level: IsolationLevel): Finding {
  return {
    class: flawRules[flaw.name].class,
    level,
    rank: [0, 0, worstFirst.indexOf(flaw.name)],
    named: flaw.steps.map((step) => transactionOf[step] ?? 0),
    steps: flaw.steps,
    describe: (describer) => describeFlaw(describer, flaw),
  };
}

/** The class of a cycle is its shape, with the suffix `-process` or `-realtime` if it needs that order. */
export function findingOfCycle(cycle: Cycle, level: IsolationLevel): Finding {
  const edges = joinSessions(cycle.edges, "process");
  const shape = shapeOf(edges);

  // A cycle that assumes an order of writes stands for several cycles, one for each possible order. Those other cycles
  // may need session order or real time even if this one does not. Unless the engine says what they need
  // (`cycle.precedence`), they are taken to need every order that the level counts.
  const assumed = cycle.precedence ?? (cycle.assumesOrder === true ? levelRules[level].precedence : "none");
  const isNeeded = (candidate: string): boolean =>
    candidate === assumed || edges.some(({ kind }) => kind === candidate);
  const precedence = precedences.findLast(isNeeded) ?? "none";

  return {
    class: precedence === "none" ? shape : `${shape}-${precedence}`,
    level,
    rank: [
      precedences.indexOf(precedence),
      Number(cycle.assumesOrder === true),
      worstFirst.indexOf(shape),
      edges.length,
      cycle.support.length,
    ],
    named: edges.map(({ from }) => from),
    steps: [...edges.flatMap(({ fromStep, toStep }) => [fromStep, toStep]), ...cycle.support].filter(
      (step) => step >= 0,
    ),
    describe: (describer) => describeCycle(describer, { ...cycle, edges }),
  };
}

/**
 * Chooses the findings to show, the worst and simplest first. One mistake of a database makes cycles of many classes.
 * So a finding is kept only if its class, its name and all its transactions differ from those of each one kept before.
 */
export function distinctFindings(facts: Facts, findings: readonly Finding[]): readonly Finding[] {
  // The classes, names and transactions of the findings that are kept.
  const taken = new Set<string | number>();
  const distinct: Finding[] = [];

  for (const finding of findings.toSorted(compareRanks)) {
    const marks = [finding.class, ...finding.named];
    if (marks.some((mark) => taken.has(mark))) continue;
    const { name } = finding.describe(new Describer(facts, finding.named));
    if (taken.has(name)) continue;

    for (const mark of [name, ...marks]) taken.add(mark);
    distinct.push(finding);
  }
  return distinct;
}

function compareRanks(one: Finding, other: Finding): number {
  const differences = one.rank.map((part, index) => part - (other.rank[index] ?? 0));
  return differences.find((difference) => difference !== 0) ?? 0;
}
