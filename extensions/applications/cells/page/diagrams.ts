// Makes the sequence diagram of each cell's id. The diagrams of a run differ in little but their times, so they share their steps.
import { endingOf } from "../../way/follow.js";
import { withHits, type TimedHit } from "../../way/hits.js";
import { RequestIndex } from "../../way/requests.js";
import { withFoldedRepeats, withHiddenSteps } from "../../way/shorten.js";
import { arrowsOf } from "../../way/steps.js";
import type { Traffic } from "../../way/traffic.js";
import type { Step } from "../../way/way.js";
import type { PackedStep, PackedWay, SharedStep } from "./content.js";

export class Diagrams {
  readonly sharedSteps: SharedStep[] = [];
  readonly hitsById: ReadonlyMap<number, readonly TimedHit[]>;
  readonly #positions = new Map<string, number>();
  readonly #index: RequestIndex;

  constructor(private readonly traffic: Traffic) {
    this.#index = new RequestIndex(traffic.requests, traffic.effects);
    this.hitsById = Map.groupBy(traffic.hits, ({ detail }) => detail.id);
  }

  /** The way of an id with its hits marked, or nothing if the history lacks the id. */
  of(id: number | undefined, title: string, ending?: string): readonly PackedWay[] {
    const { effects } = this.traffic;
    const submission = effects.submissions.find(String(id), null);
    if (id === undefined || submission === undefined) return [];

    const steps = withHits(arrowsOf(submission, effects, this.#index), this.hitsById.get(id) ?? []);
    const folded = withFoldedRepeats(steps);
    const lastHit = folded.findLastIndex(({ isHit }) => isHit === true);
    const shown = withHiddenSteps(folded, lastHit === -1 ? folded.length : lastHit);
    return [
      { id: submission.id, title, steps: this.#packed(shown), ending: ending ?? endingOf({ submission, steps }) },
    ];
  }

  #packed(steps: readonly Step[]): readonly PackedStep[] {
    const timesMs = steps.map(({ timeNs }) => Math.round(timeNs / 1e6));
    return steps.map(({ timeNs: _timeNs, idempotencyKey: key, ...shared }, index) => {
      const position = this.#positions.getOrInsertComputed(
        JSON.stringify(shared),
        () => this.sharedSteps.push(shared) - 1,
      );
      const afterMs = (timesMs[index] ?? 0) - (timesMs[index - 1] ?? 0);
      return key === undefined ? [position, afterMs] : [position, afterMs, key];
    });
  }
}
