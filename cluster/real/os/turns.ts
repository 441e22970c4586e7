// Keeps slow lookups, such as a run of ps or lsof, from overlapping: they are queued, or merged into one.
import { setTimeout as elapse } from "node:timers/promises";

/** Returns a function that starts each task when the one before has ended. */
export function oneAtATime(): <T>(task: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve();
  return (task) => {
    const result = last.then(task);
    last = result.catch(() => undefined);
    return result;
  };
}

/** A lookup costs some milliseconds of CPU. Without this pause, callers that poll would keep a core busy. */
const pauseBetweenLookupsMs = 40;

/**
 * Wraps `lookUp`, so that all questions that arrive while it is busy are answered together by its next call. A caller
 * never gets the answer of a lookup that began before its question, so no answer is stale.
 */
export function batched<Question, Answer>(
  lookUp: (questions: readonly Question[]) => Promise<Answer>,
): (question: Question) => Promise<Answer> {
  const inTurn = oneAtATime();
  const waiting: Question[] = [];
  /** The lookup that is queued but has not begun. A new question joins it. */
  let next: Promise<Answer> | null = null;

  return (question) => {
    waiting.push(question);
    next ??= inTurn(() => {
      next = null;
      // Queue a pause behind this lookup, so that the next one does not follow at once.
      void inTurn(() => elapse(pauseBetweenLookupsMs));
      // Take all waiting questions, and leave the list empty for the next lookup.
      return lookUp(waiting.splice(0));
    });
    return next;
  };
}
