// minos systems NAME --install: installs a version of a built-in system, and shows how far it is.
import { formatDuration } from "../common/index.js";
import { redacted } from "../history/index.js";
import { installClient } from "./source.js";
import { installRelease, type CatalogueEntry, type InstalledRelease } from "./index.js";
import { Interrupted, interruptible, labelled, type Terminal } from "../cli/index.js";

const redrawEveryMs = 250;
/** A log cannot redraw a line, so it gets a new one this often. */
const logEveryMs = 30_000;

export async function installVersion(terminal: Terminal, entry: CatalogueEntry, version: string): Promise<void> {
  const { path, isNew } = await interruptible(terminal, null, (signal) =>
    installWithProgress(terminal, entry, version, signal),
  );
  const client = installClient(entry);
  const next = `minos run --system ${entry.name} --system-version ${version}`;

  terminal.out(labelled("installed", `${entry.name} ${version}${isNew ? "" : " was already on this machine"}`));
  terminal.out(labelled("", `${path}`));
  if (client !== null) terminal.out(labelled("client", `missing: ${client}`));
  terminal.out(labelled("test", next));
  terminal.document({ name: entry.name, version, path, already_installed: !isNew, install_client: client, next });
}

/** Prints a line for each step, and below it the time so far with the latest output of the step's program. */
async function installWithProgress(
  terminal: Terminal,
  entry: CatalogueEntry,
  version: string,
  signal: AbortSignal,
): Promise<InstalledRelease> {
  const startedAtMs = performance.now();
  let latestOutput = "";
  const showProgress = (): void => {
    const line = `  ${formatDuration(performance.now() - startedAtMs)}  ${redacted(latestOutput)}`.trimEnd();
    if (terminal.live) terminal.status(line);
    else terminal.err(line);
  };
  const timer = setInterval(showProgress, terminal.live ? redrawEveryMs : logEveryMs);

  try {
    return await installRelease(entry, version, {
      signal,
      onStep(activity) {
        latestOutput = "";
        terminal.err(`${entry.name} ${version}: ${activity}`);
      },
      onOutput(line) {
        latestOutput = line;
      },
    });
  } catch (error) {
    throw signal.aborted ? new Interrupted() : error;
  } finally {
    clearInterval(timer);
  }
}
