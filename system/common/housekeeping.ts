// Runs the everyday operations of a system beside the workload, such as purges, expiry or ephemeral nodes.
//
// A workload calls only the few functions whose results a checker can judge, so much of a system's code never runs. Yet
// a bug in that code can destroy the workload's data too. So in a run with the threshold `housekeeping-every`, the
// clients also perform a *task* after every so many operations. Tasks touch only scratch data, which no workload reads.
// They are not in the history, and their errors are ignored, because faults make them fail.

/** The name of the threshold, which counts the successful operations of all clients between two tasks. */
export const housekeepingThreshold = "housekeeping-every";

/** One task on an open connection. `serial` counts the tasks, and so can make names unique. */
export type Task<Connection> = (connection: Connection, serial: number) => Promise<unknown>;

/** Performs tasks in rotation. All clients of a cluster share one instance, because each may be short-lived. */
export class Housekeeping<Connection> {
  #operationCount = 0;
  #taskCount = 0;

  constructor(private readonly tasks: readonly Task<Connection>[]) {}

  /**
   * Call this after each successful operation. After every `interval` calls, it begins the next task in the background.
   * Without an interval, or with 0, it does nothing.
   */
  countOperation(connection: Connection, interval: number | undefined): void {
    if (interval === undefined || interval === 0) return;
    this.#operationCount += 1;
    if (this.#operationCount < interval) return;

    const task = this.tasks[this.#taskCount % this.tasks.length];
    this.#operationCount = 0;
    this.#taskCount += 1;
    void this.#performQuietly(task, connection);
  }

  async #performQuietly(task: Task<Connection> | undefined, connection: Connection): Promise<void> {
    try {
      await task?.(connection, this.#taskCount);
    } catch {
      // The task has met a fault. Its next turn comes soon enough.
    }
  }
}
