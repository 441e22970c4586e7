// Pairs the events of Jepsen's files: a completion ends the open call of its process.
//
// In Minos' histories, a process does nothing after an indeterminate operation, because that operation may still be
// running. Some files go on with the same process anyway. So the reader splits a process into stretches, each of which
// ends with an indeterminate operation, and gives each further stretch a new process number. All stretches of a process
// are one session (history/session.ts). An indeterminate transaction does not end its stretch.

/** Stands for the process of an event that names none. Each call without a process is a process of its own. */
export const noProcess = Number.MIN_SAFE_INTEGER;

/** The state of one process of the file. */
export interface Client {
  /** Counts the processes from 0, in the order of their first events. */
  readonly id: number;
  /** The process number in the file. */
  readonly process: number;
  /** The number of the stretch of the client's latest call, or -1. */
  stretch: number;
  /** Whether the client's next call begins a new stretch. */
  needsStretch: boolean;
  /** The `number` with which the client's open call was passed to `Pairing.call`, or -1 if it has no open call. */
  open: number;
}

/** The process numbers that the stretches get in the history. */
export interface ProcessNumbers {
  /** By stretch: its process number. Process 3 continues as 1003, then as 2003. */
  readonly processes: readonly number[];
  /** The first stretch that continues a process, with its old and its new number, for a warning. */
  readonly continued: { readonly stretch: number; readonly from: number; readonly to: number } | null;
  /** Returns a new process number that the file does not use, with the same last digits as the process `of`. */
  readonly nextProcess: (of: number) => number;
}

export class Pairing {
  readonly clients = new Map<number, Client>();
  /** By stretch: its process in the file. */
  readonly #stretches: number[] = [];

  clientOf(process: number): Client {
    let client = this.clients.get(process);
    if (client === undefined) {
      client = { id: this.clients.size, process, stretch: -1, needsStretch: true, open: -1 };
      this.clients.set(process, client);
    }
    return client;
  }

  /** Opens a call, which the caller knows by `number`. The client must have no open call. */
  call(client: Client, number: number): void {
    if (client.needsStretch) client.stretch = this.#stretches.push(client.process) - 1;
    client.open = number;
  }

  /** Ends the client's open call. */
  complete(client: Client, endsStretch: boolean): void {
    client.open = -1;
    client.needsStretch = endsStretch || client.process === noProcess;
  }

  /** Numbers the stretches. Only the end of the file tells which numbers are free. */
  finish(): ProcessNumbers {
    const stretches = this.#stretches;
    const nextProcess = numbersAbove([...this.clients.keys()]);
    // The first stretch of each process keeps the process's number. `unclaimed.delete` returns true only for that first
    // stretch. If no event names a process, the stretches are simply numbered from 0.
    const unclaimed = new Set(stretches.filter((process) => process !== noProcess));
    const processes =
      unclaimed.size === 0
        ? [...stretches.keys()]
        : stretches.map((process) => (unclaimed.delete(process) ? process : nextProcess(process)));
    const stretch = stretches.findIndex((process, index) => process !== noProcess && process !== processes[index]);
    const continued = stretch < 0 ? null : { stretch, from: stretches[stretch] ?? 0, to: processes[stretch] ?? 0 };
    return { processes, continued, nextProcess };
  }
}

/** Returns a function that gives out process numbers above all of `processes`. The last digits stay: 3 becomes 1003. */
export function numbersAbove(processes: readonly number[]): ProcessNumbers["nextProcess"] {
  const greatest = processes.reduce((max, process) => Math.max(max, process), 0);
  const step = 10 ** Math.max(3, String(greatest).length);
  // By the last digits of a process: how many new numbers with these digits have been given out.
  const used = new Map<number, number>();
  return (process) => {
    const lastDigits = Math.max(0, process) % step;
    const generation = (used.get(lastDigits) ?? 0) + 1;
    used.set(lastDigits, generation);
    return lastDigits + generation * step;
  };
}
