// Makes ways and results of cells up, so that the rules of the matrix can be tested without an application.
import { outsideServer, type Breakage, type Hit, type WayStep } from "../cell.js";
import type { Symptom } from "../events.js";
import { judgeCells, type Attempt, type JudgedCell, type PlacedCell } from "../matrix/attempts.js";
import { firstHitsOf } from "../matrix/cells-of-ways.js";
import { waysOf, type TakenStep, type UsualWay } from "../matrix/ways.js";

/** Reads a step such as "worker>db SELECT order". A step without a server goes to the outside service. */
export function stepOf(text: string): WayStep {
  const [link = "", ...words] = text.split(" ");
  const [caller = "", server = outsideServer] = link.split(">");
  return { caller, server, kind: words.join(" "), nth: 1 };
}

export function taken(text: string): TakenStep {
  const step = stepOf(text);
  const persists = !step.kind.startsWith("SELECT");
  const hasRequest = !/^BRPOP|RETURNING/.test(step.kind);
  return { step, hasRequest, hasAnswer: true, errorCount: hasRequest && persists ? 2 : 0, persists, afterMs: 10 };
}

export const steps = {
  insert: "api>db INSERT INTO orders",
  enqueue: "api>queue LPUSH jobs",
  fetch: "worker>queue BRPOP jobs",
  read: "worker>db SELECT order",
  claim: "worker>db UPDATE claim",
  mail: "worker POST /mails",
  finish: "worker>db UPDATE finish",
} as const;

export const waysWith = (texts: readonly string[]): readonly UsualWay[] =>
  waysOf([1, 2, 3].map((id) => ({ id, key: "k0", steps: texts.map(taken) })));
export const ordersWays = waysWith(Object.values(steps));

export const hit = (text: string, how: Breakage): Hit => ({ step: stepOf(text), how });
export const lost: Symptom = { class: "lost effect" };
export const duplicate: Symptom = { class: "duplicate effect", route: "POST /mails" };

let lastId = 100;

export function attemptAt(placed: PlacedCell, fields: Partial<Attempt> = {}): Attempt {
  lastId += 1;
  const failedIds = fields.symptom === undefined ? [] : [lastId];
  const usual = {
    id: lastId,
    failedIds,
    isStruck: false,
    hasBlocked: false,
    submitCount: 1,
    before: [],
    after: [],
    afterSecond: [],
  };
  return { cell: placed.cell, way: placed.way, ...usual, ...fields };
}

/** What becomes of an id under some ways to break a step. */
export type Flaw = readonly [step: string, hows: readonly Breakage[], outcome: Partial<Attempt>];

export function attemptsUnder(flaws: readonly Flaw[], cells: readonly PlacedCell[]): readonly Attempt[] {
  return cells.map((placed) => {
    const last = placed.cell.hits.at(-1);
    const flaw = flaws.find(([text, hows]) => last?.step.kind === stepOf(text).kind && hows.includes(last.how));
    return attemptAt(placed, flaw?.[2]);
  });
}

/** The first depth of an application with these flaws, with `more` attempts after it. */
export function firstDepthOf(flaws: readonly Flaw[], more: readonly Attempt[] = []): readonly JudgedCell[] {
  const cells = firstHitsOf(ordersWays);
  return judgeCells([...cells, ...more], [...attemptsUnder(flaws, cells), ...more]);
}
