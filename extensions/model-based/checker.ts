// Brings the objects into the verdict: their violations, how much was judged, and all that a model has let pass.
import { packedRunOf, resultOf, unknownReason } from "../../checker/index.js";
import type { Checker, Figure, UnknownReason } from "../../checker/index.js";
import { plural } from "../../common/index.js";
import { modelMistake, notAudited } from "./causes.js";
import { objectProblem } from "./events.js";
import type { ObjectModel } from "./model.js";
import { lateWrite, type ModelTally } from "./tally.js";
import { checkerName, isStall, violationOf } from "./violations.js";

type Tallied = readonly [ObjectModel, ModelTally];

export const notSimulatedChecker: Checker = {
  name: checkerName,
  check: () => ({ valid: true, warnings: ["the models of objects were not tested, because they need real nodes"] }),
};

/** With `judgesAlone`, the run's workload judges nothing, so the summary says what the models have judged. */
export function modelChecker(tallies: ReadonlyMap<ObjectModel, ModelTally>, judgesAlone = false): Checker {
  return {
    name: checkerName,
    check(run) {
      const problems = objectProblem.in(packedRunOf(run).history.others);
      const violations = problems.flatMap(({ detail, time }) => (isStall(detail) ? [] : violationOf(detail, time)));
      const reasons = [...tallies].flatMap((tallied) => whyUnknown(tallied, problems.length > 0) ?? []);

      return {
        ...resultOf(checkerName, violations, undefined, reasons),
        ...(judgesAlone && { message: [...tallies].map(describeJudged).join(" ") }),
        warnings: [...tallies].flatMap(warningsOf),
        figures: [...tallies].flatMap(figuresOf),
      };
    },
  };
}

function whyUnknown([{ name }, tally]: Tallied, hasProblem: boolean): UnknownReason | null {
  if (tally.mistake !== null) return unknownReason(modelMistake.name, `in the model ${name}, ${tally.mistake}`);

  // A run that has ended early says why, and its objects have had no chance.
  if (tally.gapsAtEnd === null || hasProblem) return null;

  if (tally.completeAudits === 0) {
    const because = tally.gapsAtEnd[0]?.because;
    return unknownReason(notAudited.name, `no audit of the model ${name} was complete, because ${because}`);
  }

  // An earlier audit says nothing about the faults that came after it.
  const owed = tally.gapsAtEnd.filter(({ isOwed }) => isOwed);
  const replica = owed.find(({ ofReplica }) => ofReplica !== undefined);
  const incomplete = `the last audit of the model ${name} stayed incomplete for the recovery bound, because`;
  if (replica !== undefined)
    return unknownReason("stopped-working", `${incomplete} ${replica.because} on ${replica.ofReplica?.node}`);

  const unreliable = owed.find(({ isUnreliable }) => isUnreliable === true);
  if (unreliable !== undefined) return unknownReason(notAudited.name, `${incomplete} ${unreliable.because}`);
  if (tally.wouldNoticeLoss) return null;

  const message = `nothing could contradict the model ${name}: it would have accepted each read without the write before it`;
  return unknownReason(modelMistake.name, message);
}

/** Each operation gets a warning of its own, because a hunt shows those that most of its runs have. */
function* warningsAboutOperations([{ name, operations }, tally]: Tallied): Generator<string> {
  const unjudged = Object.keys(operations).filter((operation) => !tally.judged.has(operation));
  const resting = unjudged.filter((operation) => !tally.sent.has(operation) && operations[operation]?.weight === 0);
  // A run that has ended early has had no chance to send them all.
  const hasEnded = tally.gapsAtEnd !== null;

  for (const operation of unjudged) {
    const why = tally.lastErrors.get(operation) ?? "the model could rely on none";
    if (tally.sent.has(operation)) yield `no answer to ${operation} of the model ${name} was judged: ${why}`;
    else if (hasEnded && !resting.includes(operation))
      yield `the model ${name} never sent ${operation}, so that operation is not tested`;
  }
  if (hasEnded && resting.length > 0)
    yield `the model ${name} never sent these operations with the weight 0: ${resting.join(", ")}`;
}

function* warningsAbout(tallied: Tallied): Generator<string> {
  const [{ name, avoids = [] }, tally] = tallied;
  for (const bug of avoids) yield `the model ${name} stays away from a known bug: ${bug}`;

  for (const [reason, count] of tally.givenUp)
    yield `Minos gave up ${plural(count, "object")} of the model ${name}, because ${reason}`;
  if (tally.lateWrites > 0) yield `in the model ${name}, ${lateWrite}`;

  yield* warningsAboutOperations(tallied);

  for (const because of new Set(tally.gapsAtEnd?.map((gap) => gap.because)))
    yield `the last audit of the model ${name} was incomplete, because ${because}`;
}

const warningsOf = (tallied: Tallied): readonly string[] => [...warningsAbout(tallied)];

const judgedCountOf = ({ judged }: ModelTally): number => judged.values().reduce((sum, count) => sum + count, 0);

const describeJudged = ([{ name }, tally]: Tallied): string =>
  `The model ${name} has judged ${plural(judgedCountOf(tally), "answer")} of its own objects.`;

function figuresOf([{ name }, tally]: Tallied): readonly Figure[] {
  const { unreliableAnswers, completeAudits } = tally;
  return [
    {
      name: `answers judged by the model ${name}`,
      value: judgedCountOf(tally),
      ...(unreliableAnswers > 0 && { detail: `it did not rely on ${unreliableAnswers} more` }),
    },
    { name: `complete audits of the model ${name}`, value: completeAudits },
  ];
}
