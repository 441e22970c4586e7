// Brings the objects into the verdict: their violations, how much was judged, and all that a model has let pass.
import { packedRunOf, resultOf, unknownReason } from "../../checker/index.js";
import type { Checker, Figure, UnknownReason } from "../../checker/index.js";
import { plural } from "../../common/index.js";
import { modelMistake, notAudited } from "./causes.js";
import { objectProblem } from "./events.js";
import type { ObjectModel } from "./model.js";
import type { ModelTally } from "./tally.js";
import { checkerName, isStall, violationOf } from "./violations.js";

type Tallied = readonly [ObjectModel, ModelTally];

export const notSimulatedChecker: Checker = {
  name: checkerName,
  check: () => ({ valid: true, warnings: ["the models of objects were not tested, because they need real nodes"] }),
};

export function modelChecker(tallies: ReadonlyMap<ObjectModel, ModelTally>): Checker {
  return {
    name: checkerName,
    check(run) {
      const problems = objectProblem.in(packedRunOf(run).history.others);
      const violations = problems.flatMap(({ detail, time }) => (isStall(detail) ? [] : violationOf(detail, time)));
      const reasons = [...tallies].flatMap((tallied) => whyUnknown(tallied, problems.length > 0) ?? []);

      return {
        ...resultOf(checkerName, violations, undefined, reasons),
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

  if (tally.completeAudits === 0)
    return unknownReason(notAudited.name, `no audit of the model ${name} was complete, because ${tally.gapsAtEnd[0]}`);
  if (tally.wouldNoticeLoss) return null;

  const message = `nothing could contradict the model ${name}: it would have accepted each read without the write before it`;
  return unknownReason(modelMistake.name, message);
}

function* warningsAbout([{ name, avoids = [] }, tally]: Tallied): Generator<string> {
  for (const bug of avoids) yield `the model ${name} stays away from a known bug: ${bug}`;

  for (const [reason, count] of tally.givenUp)
    yield `Minos gave up ${plural(count, "object")} of the model ${name}, because ${reason}`;

  for (const [operation, error] of tally.lastErrors)
    if (!tally.judged.has(operation)) yield `no answer to ${operation} of the model ${name} was judged: ${error}`;

  for (const gap of new Set(tally.gapsAtEnd))
    yield `the last audit of the model ${name} was incomplete, because ${gap}`;
}

const warningsOf = (tallied: Tallied): readonly string[] => [...warningsAbout(tallied)];

function figuresOf([{ name }, { judged, unreliableAnswers, completeAudits }]: Tallied): readonly Figure[] {
  return [
    {
      name: `answers judged by the model ${name}`,
      value: [...judged.values()].reduce((sum, count) => sum + count, 0),
      ...(unreliableAnswers > 0 && { detail: `it did not rely on ${unreliableAnswers} more` }),
    },
    { name: `complete audits of the model ${name}`, value: completeAudits },
  ];
}
