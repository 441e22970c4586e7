// Resumes a broken watch of the API server. Without its watches Minos sees no exit, so it does not try for ever.
const retryAfterMs = 1_000;
const giveUpAfterMs = 20_000;

/** The part of the client's informer that matters here. A `start` that fails emits an error, and then resolves. */
export interface Watcher {
  start(): Promise<void>;
  stop(): Promise<void>;
  on(verb: "error", listener: (error: unknown) => void): void;
}

/** Starts a watch, and returns the function that ends it. Rejects if the first attempt fails. */
export async function keepWatching(watcher: Watcher, onLost: (error: unknown) => void): Promise<() => void> {
  const errors: unknown[] = [];
  let retryTimer: NodeJS.Timeout | undefined;
  let giveUpTimer: NodeJS.Timeout | undefined;
  let isStopped = false;

  function stop(): void {
    isStopped = true;
    clearTimeout(retryTimer);
    clearTimeout(giveUpTimer);
    void watcher.stop();
  }

  function giveUp(): void {
    onLost(errors.at(-1));
    stop();
  }

  async function retry(): Promise<void> {
    const errorCount = errors.length;
    await watcher.start();
    if (isStopped) return stop();
    if (errors.length > errorCount) return;

    clearTimeout(giveUpTimer);
    giveUpTimer = undefined;
  }

  watcher.on("error", (error) => {
    if (isStopped) return;
    errors.push(error);
    giveUpTimer ??= setTimeout(giveUp, giveUpAfterMs);
    retryTimer = setTimeout(() => void retry(), retryAfterMs);
  });

  await watcher.start();
  if (errors.length === 0) return stop;
  stop();
  throw errors[0];
}
