// Replays many programs at once, each on an object of its own. They wait for each other at their faults, so that one restart
// serves them all:
//
//   object 1   put put remove │         │ list
//   object 2   put            │ restart │ remove list
//   object 3   put remove     │         │ put          │ restart │ list
import { createRandom } from "../../../common/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import type { RunContext } from "../../../run/index.js";
import type { CalmPeriod } from "../calm-period.js";
import { WriterClients } from "../clients.js";
import { FaultsSeen } from "../faults-seen.js";
import type { ObjectModel } from "../model.js";
import { ModelTally } from "../tally.js";
import { Replay, type Candidate, type Outcome } from "./replay.js";
import { hasOverlap, isRestart } from "./steps.js";

/** So many objects get their calls at a time. A client may be a process, so the others share these clients. */
const writerCount = 8;

export interface Faults {
  /** Injects the trial of this family, and calls `whileOn` once it has taken effect. Resolves to false if it has not. */
  inject(family: string, whileOn: () => Promise<unknown>): Promise<boolean>;
  calmPeriod(isAfterFault: boolean): CalmPeriod;
}

/**
 * Replays the candidates. Their faults must come in the same order, although some may end sooner than others.
 * Once a replay `isWanted`, those that are much longer are given up.
 */
export type ReplayAll = (
  candidates: readonly Candidate[],
  isWanted?: (outcome: Outcome) => boolean,
) => Promise<readonly Outcome[]>;

/** A replay of up to this many times the length of a wanted one goes on, because it may show which further steps are needless. */
const maxLengthFactor = 1.5;

/** The outcome of a candidate that has played on several objects. */
const worstOf = (outcomes: readonly Outcome[], isWanted?: (outcome: Outcome) => boolean): Outcome | undefined =>
  outcomes.find((outcome) => isWanted?.(outcome)) ??
  outcomes.find(({ problem }) => problem !== null) ??
  outcomes.find(({ whyUnjudged }) => whyUnjudged !== null) ??
  outcomes[0];

export class SideBySide {
  readonly #faultsSeen = new FaultsSeen();
  #replays: readonly Replay[] = [];
  #objectCount = 0;

  constructor(
    private readonly run: RunContext,
    private readonly faults: Faults,
    private readonly objectsPerRace: number,
  ) {}

  see(event: HistoryEvent): void {
    if (this.#faultsSeen.see(event)) for (const replay of this.#replays) replay.disturb();
  }

  async replayAll(model: ObjectModel, ...[candidates, isWanted]: Parameters<ReplayAll>): Promise<readonly Outcome[]> {
    const owners = candidates.flatMap(({ steps }, index) =>
      Array.from({ length: steps.some(hasOverlap) ? this.objectsPerRace : 1 }, () => index),
    );
    const outcomes = await this.#replayEach(
      model,
      owners.flatMap((owner) => candidates[owner] ?? []),
      isWanted,
    );

    const byOwner = Map.groupBy(outcomes, (_, index) => owners[index]);
    return [...byOwner.values()].flatMap((ofCandidate) => worstOf(ofCandidate, isWanted) ?? []);
  }

  async #replayEach(model: ObjectModel, ...[candidates, isWanted]: Parameters<ReplayAll>): Promise<readonly Outcome[]> {
    const writers = Array.from({ length: writerCount }, () => new WriterClients(model, this.run));
    const replays = candidates.map((candidate, index) =>
      this.#replayOf(model, candidate, writers[index % writerCount] as WriterClients),
    );
    this.#replays = replays;

    const forEach = (among: readonly Replay[], work: (replay: Replay) => Promise<void>) =>
      Promise.all(
        writers.map(async (_, writer) => {
          const ofWriter = replays.filter((replay, index) => index % writerCount === writer && among.includes(replay));
          for (const replay of ofWriter) await work(replay);
        }),
      );

    let waiting: readonly Replay[] = replays;
    while (waiting.length > 0) {
      const period = this.faults.calmPeriod(waiting !== replays);
      await forEach(waiting, async (replay) => {
        await replay.sendCalls(period);
        if (isWanted?.(replay) !== true) return;

        const longer = replays.filter(
          ({ candidate }) => candidate.steps.length > maxLengthFactor * replay.candidate.steps.length,
        );
        for (const other of longer) other.giveUp("a shorter program has failed");
      });

      waiting = waiting.filter(({ nextFault }) => nextFault !== undefined);
      const family = waiting[0]?.nextFault;
      if (family === undefined) break;

      const hit = waiting;
      const hasHit = await this.faults.inject(family, () => forEach(hit, (replay) => replay.sendCallsDuringFault()));
      if (!hasHit) {
        for (const replay of hit) replay.giveUp(`the fault ${family} did not take effect`);
        break;
      }

      // The first call over a broken connection would get no answer, and so would come twice.
      for (const clients of writers) clients.close();
      // A deposed leader may still answer for a while, and no audit waits for its end here.
      if (!isRestart(family)) await period.clock.delay(period.repeatAuditsForMs, period.signal);
    }

    for (const clients of writers) clients.close();
    return replays;
  }

  #replayOf(model: ObjectModel, candidate: Candidate, clients: WriterClients): Replay {
    const { test, recording } = this.run;
    const key = `${model.name}-${this.#objectCount}`;
    this.#objectCount += 1;

    return new Replay(candidate, key, {
      model,
      tally: new ModelTally(),
      random: createRandom(test.plan.seed, key),
      faultsSeen: this.#faultsSeen,
      nowNs: () => recording.nowNs(),
      invoke: clients.invoke,
    });
  }
}
