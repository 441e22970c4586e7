// Judges which isolation levels a history of transactions satisfies.
//
// 1. One pass finds the flaws, which are the anomalies that need no graph (common/facts.ts), and with them the levels
//    that they break.
// 2. An engine (common/engine.ts) judges the levels that are still open, one at a time. A level that holds decides all
//    weaker ones, and a level that is broken decides all stronger ones.
// 3. The independent verifier checks each answer: it replays the order of a level that holds, and judges the
//    counterexample of a level that is broken.
import type { TransactionHistory } from "../history/transaction-history.js";
import {
  Budget,
  BudgetExhausted,
  CertificateMismatch,
  defaultIsolation,
  implies,
  isGuarantee,
  isolationLevelNamed,
  isolationLevels,
  ordersAnyPair,
  runToCompletion,
  trivialSessions,
  unnamedSessions,
  whyNoLevel,
  type IsolationLevel,
  type UnknownReason,
  type Validity,
} from "../../../checker/index.js";
import { verifyOrder } from "../verifier/verify-order.js";
import { assumptionsOf, isMinimalExample, whyUnusable } from "./assumptions.js";
import type { Answer, Cycle, Engine } from "./common/engine.js";
import { factsOf, withInfosFailed, type Facts } from "./common/facts.js";
import { flawRules, type Flaw } from "./common/flaws.js";
import { allowsDirtyReads, levelRules, needsSearch, strongestFirst } from "./common/levels.js";
import { anomalyOf } from "./explain/counterexample.js";
import { distinctFindings, findingOfCycle, findingOfFlaw, type Finding } from "./explain/findings.js";
import { registerEngine } from "./registers/engine.js";
import { isolationChecker, type TransactionOptions, type TransactionResult } from "./result.js";
import { decideGuarantee } from "./sessions/decide.js";
import { versionEngine } from "./versions/engine.js";
import { versionsOf } from "./versions/versions.js";
import { outcomes } from "../../../history/index.js";

/** The share of the time that the first round, a short try of all levels, may use. */
const shortShare = 0.75;
/** The work that the short try may spend on each level: a fixed amount, and some for each step of the history. */
const shortWork = { min: 100_000, perStep: 20 };

/**
 * The synchronous form of `checkTransactions`. Throws an Error if the level does not exist, and
 * CertificateMismatch if the verifier refutes an answer, which is a bug in Minos.
 */
export function judgeTransactions(history: TransactionHistory, options: TransactionOptions = {}): TransactionResult {
  return runToCompletion(judgeLevelByLevel(history, options));
}

/** Like `judgeTransactions`, but yields the verdicts so far: after the flaws, and after each answer of an engine. */
export function* judgeLevelByLevel(
  history: TransactionHistory,
  options: TransactionOptions,
): Generator<TransactionResult["levels"], TransactionResult> {
  const requestedLevel = levelOf(options);
  const budget = new Budget(options.budget);
  const facts = factsOf(history);
  const unusable = whyUnusable(facts);
  if (unusable !== null) return unusableResult(options, unusable);

  const judgement = new Judgement(facts, requestedLevel);
  const { levels } = judgement;
  yield levels;

  const isOpen = (level: IsolationLevel): boolean =>
    levels[level] === "unknown" &&
    (options.onlyLevel !== true || (levels[requestedLevel] === "unknown" && implies(requestedLevel, level)));
  const requestedFirst = [...new Set([requestedLevel, ...strongestFirst])];
  const levelsWithoutSearch = strongestFirst.filter((level) => !needsSearch(levelRules[level])).reverse();

  // There are three rounds. A strong level that holds decides all weaker ones, and mostly does so with little work. So
  // the first round gives each level a short try. The second round decides the levels that need no search. Only in the
  // third may a search use up the rest of the budget, so it cannot leave the levels of the second round undecided.
  const shortBudget = budget.part({
    timeMs: shortShare * budget.leftMs,
    configurations: shortWork.min + shortWork.perStep * facts.role.length,
  });
  const rounds = [
    { round: requestedFirst, limit: shortBudget },
    { round: levelsWithoutSearch, limit: budget },
    { round: requestedFirst, limit: budget },
  ];
  for (const { round, limit } of rounds) {
    for (const level of round) {
      if (!isOpen(level) || !judgement.mayDecide(level, limit)) continue;
      judgement.judge(level, limit);
      yield levels;
    }
  }

  if (options.onlyLevel !== true) judgement.searchBehindFlaws(budget);
  return judgement.result();
}

/**
 * Applies the rule of common/sessions.ts to a result: if the sessions are not known, a requested level with session
 * order is not valid. The verdicts on the other levels are about the clients as they are recorded.
 */
export function withSessionRule(result: TransactionResult, history: TransactionHistory): TransactionResult {
  const { level, valid, levels } = result;
  const needsSessions = valid === true && levelRules[level].precedence === "process";
  const isExempt = isMinimalExample(history) && history.hasUnknownSessions !== true && needsSearch(levelRules[level]);
  const reason = needsSessions && !isExempt ? whyTransactionSessionsAreUnknown(history) : null;
  if (reason === null) return result;
  return { ...result, valid: "unknown", levels: { ...levels, [level]: "unknown" }, unknown: [reason], order: null };
}

/** The result for a history on which no level can be judged. */
export function unusableResult(options: TransactionOptions, reason: UnknownReason): TransactionResult {
  return {
    checker: isolationChecker,
    valid: "unknown",
    level: levelOf(options),
    levels: undecidedLevels(),
    class: "unusable",
    violations: [],
    allowed: [],
    unknown: [reason],
    order: null,
    assumed: [],
  };
}

function levelOf({ level = defaultIsolation }: TransactionOptions): IsolationLevel {
  const known = isolationLevelNamed(level);
  if (known === null) throw new Error(whyNoLevel(level));
  return known;
}

function undecidedLevels(): Record<IsolationLevel, Validity> {
  return Object.fromEntries(isolationLevels.map((level) => [level, "unknown"])) as Record<IsolationLevel, Validity>;
}

/**
 * The flaws to report, the worst first. If one of them breaks every level, only that one is reported, because the
 * others may be its effects.
 */
function flawsToShow({ flaws }: Facts): readonly Flaw[] {
  const ranked = Object.keys(flawRules).flatMap((name) => flaws.filter((flaw) => flaw.name === name));
  const fatal = ranked.find(({ name }) => flawRules[name].breaks.length === isolationLevels.length);
  return fatal === undefined ? ranked : [fatal];
}

function engineOf(facts: Facts): Engine {
  const versions = versionsOf(facts);
  return versions === null ? registerEngine(facts) : versionEngine(versions);
}

/** The verdicts on all levels of one history, as far as they are known. */
class Judgement {
  readonly levels = undecidedLevels();
  readonly #flaws: readonly Finding[];
  readonly #answers = new Map<IsolationLevel, Answer>();
  /** By level: the budget of its last try. */
  readonly #tried = new Map<IsolationLevel, Budget>();
  /** The engines for `facts` and for `#dirtyFacts`, made on first use. */
  readonly #engines = new Map<Facts, Engine>();
  /** The budget of the latest call of `judge`. */
  #budget: Budget | undefined;
  /** The facts for the levels that allow dirty reads. There, every indeterminate transaction counts as failed. */
  #dirtyFacts: Facts | undefined;

  constructor(
    private readonly facts: Facts,
    private readonly requestedLevel: IsolationLevel,
  ) {
    this.#flaws = flawsToShow(facts).flatMap((flaw) =>
      flawRules[flaw.name].breaks.map((level) => findingOfFlaw(facts, flaw, level)),
    );
    for (const { level } of this.#flaws) this.#decide(level, false);
  }

  /** Whether it is worth judging the level with this budget. False if that would only repeat the last try. */
  mayDecide(level: IsolationLevel, budget: Budget): boolean {
    const answer = this.#answers.get(level);
    return answer?.holds !== "unknown" || (answer.code === undefined && this.#tried.get(level) !== budget);
  }

  judge(level: IsolationLevel, budget: Budget): void {
    // An engine caches its answers, also "unknown" for a search that gave up. A new budget may finish that search, so
    // the engines are made anew.
    if (budget !== this.#budget) this.#engines.clear();
    this.#budget = budget;
    this.#tried.set(level, budget);

    const answer = this.#ask(level, budget);
    this.#answers.set(level, answer);

    const refuted =
      answer.holds === true && answer.order !== null ? verifyOrder(this.facts.history, level, answer.order) : null;
    if (refuted !== null) throw new CertificateMismatch(`the order for ${level} does not replay: ${refuted}`);
    if (answer.holds !== "unknown") this.#decide(level, answer.holds);
  }

  /**
   * If a flaw broke the requested level, no engine was asked about that level, so its cycles are unknown. If read
   * committed still holds and the keys are lists, this asks the engine anyway. That costs little, and may show further
   * anomalies.
   */
  searchBehindFlaws(budget: Budget): void {
    const holdsReadCommitted = this.levels["read-committed"] === true;
    if (this.#answers.has(this.requestedLevel) || !holdsReadCommitted || this.facts.history.model !== "list-append")
      return;
    const answer = this.#ask(this.requestedLevel, budget);
    if (answer.holds === false) this.#answers.set(this.requestedLevel, answer);
  }

  #ask(level: IsolationLevel, budget: Budget): Answer {
    if (levelRules[level].precedence === "realtime" && this.facts.history.time === "none")
      return { holds: "unknown", code: "not-applicable", reason: "the history does not record real time" };

    try {
      budget.poll();
      const facts = this.#factsFor(level);
      if (isGuarantee(level)) return decideGuarantee(facts, level, budget.part({}));
      return this.#engines.getOrInsertComputed(facts, () => engineOf(facts))(level, budget.part({}));
    } catch (error) {
      if (!(error instanceof BudgetExhausted)) throw error;
      return { holds: "unknown", reason: `the check gave up (${error.message})` };
    }
  }

  #factsFor(level: IsolationLevel): Facts {
    if (!allowsDirtyReads(level)) return this.facts;
    this.#dirtyFacts ??= withInfosFailed(this.facts);
    return this.#dirtyFacts;
  }

  /** Records the verdict on a level, and on all levels that follow from it. */
  #decide(level: IsolationLevel, holds: boolean): void {
    for (const related of isolationLevels)
      if (holds ? implies(level, related) : implies(related, level)) this.levels[related] = holds;
  }

  /** The findings that break the requested level. If that level is not broken: the findings for all other levels. */
  #findings(): readonly Finding[] {
    const matters = (level: IsolationLevel): boolean =>
      this.levels[this.requestedLevel] !== false || implies(this.requestedLevel, level);
    // By cycle: the weakest level that it breaks. The levels come strongest first, so the last one that is set stays.
    const weakestBroken = new Map<Cycle, IsolationLevel>();
    for (const level of strongestFirst.filter(matters)) {
      const answer = this.#answers.get(level);
      if (answer?.holds === false) for (const cycle of answer.cycles()) weakestBroken.set(cycle, level);
    }
    const cycles = [...weakestBroken].map(([cycle, level]) => findingOfCycle(cycle, level));
    return distinctFindings(this.facts, [...this.#flaws.filter(({ level }) => matters(level)), ...cycles]);
  }

  result(): TransactionResult {
    const { facts, requestedLevel: level, levels } = this;
    const valid = levels[level];
    const anomalies = this.#findings().map((finding) => anomalyOf(facts, finding));
    if (valid === false && anomalies.length === 0)
      throw new CertificateMismatch(`no counterexample shows that ${level} is broken`);
    const answer = this.#answers.get(level);
    return {
      checker: isolationChecker,
      valid,
      level,
      levels,
      class: anomalies[0]?.class ?? "none",
      violations: valid === false ? anomalies : [],
      allowed: valid === false ? [] : anomalies,
      unknown:
        valid === "unknown" && answer?.holds === "unknown"
          ? [{ code: answer.code ?? "budget", message: `${level} is not decided: ${answer.reason}` }]
          : [],
      order: answer?.holds === true ? answer.order : null,
      assumed: assumptionsOf(facts, level),
    };
  }
}

/** Like `whySessionsAreUnknown`, for transactions in columns. */
function whyTransactionSessionsAreUnknown(history: TransactionHistory): UnknownReason | null {
  if (history.hasUnknownSessions === true) return unnamedSessions;
  const outcomeAt = (index: number) => outcomes[history.outcome[index] ?? 0] ?? "fail";
  return ordersAnyPair(history.count, (index) => history.process[index] ?? 0, outcomeAt) ? null : trivialSessions;
}
