// Checks whether a change introduced a violation, by repeating runs on the base commit.
import { availableParallelism } from "node:os";
import { resolve } from "node:path";
import { messageOf } from "../../history/index.js";
import { failureOf, type Failure } from "../bisect/failure.js";
import { fisher, type Shown } from "../bisect/rates.js";
import { Repository, short, type Commit } from "../bisect/repository.js";
import type { SeedResult } from "../bisect/seed-messages.js";
import { SeedThreads } from "../bisect/seed-threads.js";
import { withSystemAt, type SystemReference } from "../bisect/system-at-commit.js";
import { isBad, nothingSeen, ratedRuns, shows, tallyOf, withResult } from "../bisect/tally.js";
import { UsageError } from "../../run/exit-code.js";
import type { Plan } from "../../run/plan.js";
import { isPath } from "../../plan/systems.js";
import type { Outcome, TrialResult } from "./trial.js";

export interface Base {
  readonly repository: Repository;
  readonly commit: Commit;
}

export interface Attribution {
  readonly kind: "introduced" | "pre-existing" | "undecided";
  readonly base: Commit;
  /** The violation's rate on the current build; null: not measured. */
  readonly now: Shown | null;
  /** The same seeds on the base. */
  readonly before: Shown | null;
  /** The p-value of Fisher's exact test, one-sided; null: not computed. */
  readonly p: number | null;
  readonly sentence: string;
}

/** Below this p-value a violation counts as introduced. */
const surely = 0.01;
/** This many failures on the current build, and none on the base, are significant. */
const shownEnough = 10;
const seedsMax = 2_000;

/**
 * The merge base with `word`, or on GitHub with the pull request's base; null if there is none.
 * Throws UsageError if `word` is unknown.
 */
export async function baseOf(word: string | undefined, environment: NodeJS.ProcessEnv): Promise<Base | null> {
  if (word !== undefined) {
    const repository = await Repository.at(".");
    const named = await repository.commit(word, "--base");
    const commit = await repository.mergeBase(named.hash, "HEAD");
    if (commit === null) throw new UsageError(`--base ${word} shares no commit with HEAD`, "git fetch --unshallow");
    return { repository, commit };
  }
  const { GITHUB_BASE_REF: branch = "" } = environment;
  if (branch === "") return null;
  try {
    const repository = await Repository.at(".");
    const named = (await repository.find(`refs/remotes/origin/${branch}`)) ?? (await repository.find(branch));
    const commit = named === null ? null : await repository.mergeBase(named.hash, "HEAD");
    return commit === null ? null : { repository, commit };
  } catch (error) {
    if (error instanceof UsageError) return null;
    throw error;
  }
}

const threadsMax = 256;
/** Time limit for all attributions together. */
const limitMs = 120_000;

/** Attributes each violation to the change or to its base, while time remains. */
export async function withAttributions<Result extends TrialResult>(
  results: readonly Result[],
  base: Base | null,
  { leftMs, signal }: { readonly leftMs: number; readonly signal: AbortSignal },
): Promise<readonly (Result & { readonly attribution: Attribution | null })[]> {
  const untilMs = performance.now() + Math.min(limitMs, leftMs);
  const all: (Result & { readonly attribution: Attribution | null })[] = [];
  for (const result of results) {
    const { outcome } = result;
    const isAsked = base !== null && outcome.kind === "violated";
    all.push({ ...result, attribution: isAsked ? await attribute(base, outcome, untilMs, signal) : null });
  }
  return all;
}

const attributed = (
  kind: Attribution["kind"],
  { commit }: Base,
  why: string,
  seen: Partial<Attribution> = {},
): Attribution => ({ kind, base: commit, now: null, before: null, p: null, sentence: `${kind}: ${why}`, ...seen });

/** Runs seeds until one shows the violation, or until several do. */
interface Runs {
  readonly failure: Failure;
  run(system: SystemReference, seeds: readonly (number | null)[], until: "one" | "several"): Promise<SeedResult[]>;
}

/** Attributes one violation. Never rejects: an error makes the result undecided. */
async function attribute(
  base: Base,
  { good, violation }: Extract<Outcome, { kind: "violated" }>,
  untilMs: number,
  signal: AbortSignal,
): Promise<Attribution> {
  const undecided = (why: string): Attribution => attributed("undecided", base, why);
  if (good === null) return undecided("only simulated runs can be repeated on the commit before the change");
  if (performance.now() >= untilMs) return undecided("no time was left for the commit before the change");
  const { plan } = good;
  const threads = new SeedThreads({ plan, signal, threads: Math.min(threadsMax, availableParallelism()) });
  const failure = failureOf([violation]);
  const run: Runs["run"] = async (system, seeds, until) => {
    const results: SeedResult[] = [];
    let next = 0;
    let tally = nothingSeen;
    const looked = await threads.look({
      system,
      untilMs,
      nextSeed: () => seeds[next++],
      onResult: (result) => {
        results.push(result);
        tally = withResult(tally, result, failure);
        if (until === "several") return tally.shown >= shownEnough;
        return isBad(tally) && "at once";
      },
    });
    if (looked.kind === "unfit") throw new Error(looked.reason);
    return results;
  };
  const { repository, commit } = base;
  const system = isPath(plan.system) ? resolve(plan.system) : plan.system;
  try {
    return await withSystemAt({ repository, commit, system, prepare: null, signal }, async (made) => {
      const name = short(commit);
      if (made.kind === "does not build") return undecided(`${name} does not build: ${made.reason}`);
      if (isBad(tallyOf(await run(made.reference, [null], "one"), failure)))
        return attributed("pre-existing", base, `the same schedule shows it on ${name}, which the change began from`);
      return compare(base, plan, made.reference, { failure, run });
    });
  } catch (error) {
    return undecided(messageOf(error).split("\n")[0] ?? "");
  } finally {
    await threads.close();
  }
}

/** Compares the current build and the base with other seeds. */
async function compare(base: Base, plan: Plan, then: SystemReference, { failure, run }: Runs): Promise<Attribution> {
  const name = short(base.commit);
  const seeds = Array.from({ length: seedsMax }, (_, at) => (plan.seed + 1 + at) % 2 ** 32);
  const runsNow = await run({ kind: "named", name: plan.system }, seeds, "several");
  const now = ratedRuns(tallyOf(runsNow, failure));
  if (now.shown === 0) {
    const why = `the schedule does not show it on ${name}, but no other seed shows it now either (${now.runs} runs), and a schedule may miss by chance`;
    return attributed("undecided", base, why, { now });
  }
  // Try failing seeds first: they are the most likely to fail on the base too.
  const rank = (result: SeedResult): number => (shows(result, failure) ? 0 : 1);
  const same = runsNow.toSorted((one, other) => rank(one) - rank(other)).map(({ seed }) => seed);
  const before = ratedRuns(tallyOf(await run(then, same, "one"), failure));
  const counts = `${now.shown} of ${now.runs} seeds show it now, ${before.shown} of ${before.runs} on ${name}, which the change began from`;
  if (before.shown > 0) return attributed("pre-existing", base, counts, { now, before });
  const p = fisher(now, before);
  const kind = p < surely ? "introduced" : "undecided";
  return attributed(kind, base, `${counts} (p = ${p.toPrecision(2)}, Fisher's exact test)`, { now, before, p });
}
