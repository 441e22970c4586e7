/** The result of `attempt`, or `fallback` if it throws. Use it only where the reason makes no difference. */
export function orElse<const Fallback, Result>(fallback: Fallback, attempt: () => Result): Result | Fallback {
  try {
    return attempt();
  } catch {
    return fallback;
  }
}
