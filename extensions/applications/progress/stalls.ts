// What can stand still in an application although no fault is active, in the words in which the judge reports it
// (progress.ts).
import type { TimeNs } from "../../../history/index.js";
import { withCommonestError, type PackedRun, type ProgressSubject } from "../../../checker/index.js";

export const workSubject: ProgressSubject = {
  name: "work",
  describe: ({ time }, run) => ({
    class: "stuck work",
    seen: "the client's function settled did not answer true",
    doubt: whySettledFailed(time, run),
  }),
};

export const electionSubject: ProgressSubject = {
  name: "election",
  describe: () => ({ class: "no leader", seen: "no candidate led" }),
};

/** An application that promises at most once has accepted ids, and caused no effect for any of them. */
export const applicationSubject: ProgressSubject = {
  name: "application",
  describe: () => ({
    class: "stopped application",
    seen: "the application caused no effect for the ids that it had accepted last",
    advice:
      "an application that does nothing keeps at most once, so that promise is not tested; minos logs --errors may show why it has stopped",
  }),
};

/** Before any fault, no id had its effects and came to rest. The checker of effects knows why, and says so. */
export const firstIdSubject: ProgressSubject = { name: "first-id", describe: () => null };

export const subjectsOfApplications = [workSubject, electionSubject, applicationSubject, firstIdSubject];

/** An error of `settled` may be a mistake of the client, and does not say that work is left. */
function whySettledFailed(timeNs: TimeNs, { history }: PackedRun): string | null {
  const questions = [
    ...history.where((index) => history.function(index) === "settled" && history.completedNs(index) <= timeNs),
  ];
  const lastAnswers = [...new Map(questions.map((question) => [question.node, question])).values()];
  if (lastAnswers.some(({ output }) => output === false)) return null;
  return `its last call failed${withCommonestError(lastAnswers)}`;
}
