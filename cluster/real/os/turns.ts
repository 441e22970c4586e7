// Keeps slow lookups from overlapping.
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

/** A lookup costs some milliseconds, and callers may ask without pause. */
const restMs = 40;

/** All who wait share the next lookup. Nobody gets one that began before the question. */
export function batched<Question, Answer>(
  lookUp: (questions: readonly Question[]) => Promise<Answer>,
): (question: Question) => Promise<Answer> {
  const inTurn = oneAtATime();
  const waiting: Question[] = [];
  let next: Promise<Answer> | null = null;
  return (question) => {
    waiting.push(question);
    next ??= inTurn(() => {
      next = null;
      void inTurn(() => elapse(restMs));
      return lookUp(waiting.splice(0));
    });
    return next;
  };
}
