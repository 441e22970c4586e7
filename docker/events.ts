// Follows the Docker engine's stream of events for the containers of one cluster. This is how Minos learns of every
// exit, whether it has asked for it or not. If the stream breaks, it is reopened from the time of the last event.
import { constants } from "node:os";
import type { Readable } from "node:stream";
import type Docker from "dockerode";
import { callEngine, messageOf } from "./engine.js";
import { label } from "./labels.js";

export interface ContainerEvent {
  /** The kind of event, such as `die`, `kill`, `oom` or `start`. */
  readonly action: string;
  readonly containerId: string;
  /** The container's label `minos.node`. */
  readonly node: string | null;
  /** The container's label `minos.role`. */
  readonly role: string | null;
  /** The exit code in a `die` event. */
  readonly exitCode: number | null;
  /** The number of the signal in a `kill` event. */
  readonly signal: number | null;
}

const endingSignals: ReadonlySet<number | null> = new Set([
  constants.signals.SIGTERM,
  constants.signals.SIGKILL,
  constants.signals.SIGINT,
  constants.signals.SIGQUIT,
]);

/** Whether the engine sent the container a signal that ends it. */
export const endsContainer = ({ action, signal }: ContainerEvent): boolean =>
  action === "kill" && endingSignals.has(signal);

/** An event as the engine sends it. */
interface RawEvent {
  readonly Action?: string;
  readonly Actor?: { readonly ID?: string; readonly Attributes?: Readonly<Record<string, string>> };
  readonly timeNano?: number;
}

/** The stream counts as lost for good when it breaks more often than this. */
const maxReopens = 5;

export class EngineEvents {
  #stream: Readable | null = null;
  #closed = false;
  #reopens = 0;
  /** The end of the latest chunk, which is not yet a whole line. */
  #partialLine = "";
  /** Where to resume a lost stream, in Unix seconds. */
  #since: string | null = null;

  constructor(
    private readonly docker: Docker,
    /** The id of the cluster whose containers are watched. */
    private readonly cluster: string,
    private readonly onEvent: (event: ContainerEvent) => void,
    /** Called with a message for the user if the stream cannot be reopened. */
    private readonly onLost: (detail: string) => void,
  ) {}

  async open(): Promise<void> {
    const filters = { type: ["container" as const], label: [`${label.cluster}=${this.cluster}`] };
    const options = { filters, ...(this.#since === null ? {} : { since: this.#since as unknown as number }) };
    const stream = (await callEngine("watch events", () => this.docker.getEvents(options))) as Readable;
    if (this.#closed) return void stream.destroy();

    this.#stream = stream;
    this.#partialLine = "";
    stream.setEncoding("utf8");
    stream.on("data", (chunk: string) => this.#read(chunk));
    stream.on("error", () => undefined);
    stream.once("close", () => void this.#reopen());
  }

  close(): void {
    this.#closed = true;
    this.#stream?.destroy();
  }

  async #reopen(): Promise<void> {
    if (this.#closed) return;
    try {
      this.#reopens += 1;
      if (this.#reopens > maxReopens) throw new Error(`the connection to Docker broke ${this.#reopens} times`);
      await this.open();
    } catch (error) {
      this.#closed = true;
      this.onLost(`the engine's event stream was lost: ${messageOf(error)}`);
    }
  }

  #read(chunk: string): void {
    const lines = (this.#partialLine + chunk).split("\n");
    this.#partialLine = lines.pop() ?? "";
    for (const line of lines) if (line.trim() !== "") this.#dispatch(JSON.parse(line) as RawEvent);
  }

  #dispatch(event: RawEvent): void {
    const attributes = event.Actor?.Attributes ?? {};
    // A reopened stream must begin after this event, or the event would come twice. `timeNano` is too large for a
    // JavaScript number and has lost its last digits, so adding one nanosecond would not do. A microsecond is added.
    if (event.timeNano !== undefined) this.#since = ((event.timeNano + 1_000) / 1e9).toFixed(6);

    const { exitCode: code, signal } = attributes;
    this.onEvent({
      action: event.Action ?? "",
      containerId: event.Actor?.ID ?? "",
      node: attributes[label.node] ?? null,
      role: attributes[label.role] ?? null,
      exitCode: code === undefined ? null : Number(code),
      signal: signal === undefined ? null : Number(signal),
    });
  }
}
