// Pairs the events of Jepsen's files: a completion ends the open call of its process.
//
// In Minos' histories, a process does nothing after an indeterminate operation, because that operation may still be
// running. Some files go on with the same process anyway. So the reader splits a process into sessions, each of which
// ends with an indeterminate operation, and gives each further session a new process number.
// An indeterminate transaction does not end its session, because some isolation levels, such as read-your-writes,
// need to know all earlier transactions of the same client.

/** Stands for the process of an event that names none. Each call without a process is a session of its own. */
export const noProcess = Number.MIN_SAFE_INTEGER;

/** The state of one process of the file. */
export interface Client {
  /** Counts the processes from 0, in the order of their first events. */
  readonly id: number;
  /** The process number in the file. */
  readonly process: number;
  /** The number of the session of the client's latest call, or -1. */
  session: number;
  /** Whether the client's next call begins a new session. */
  needsSession: boolean;
  /** The `number` with which the client's open call was passed to `Pairing.call`, or -1 if it has no open call. */
  open: number;
}

/** The process numbers that the sessions get in the history. */
export interface ProcessNumbers {
  /** By session: its process number. Process 3 continues as 1003, then as 2003. */
  readonly processes: readonly number[];
  /** The first session that continues a process, with its old and its new number, for a warning. */
  readonly continued: { readonly session: number; readonly from: number; readonly to: number } | null;
  /** Returns a new process number that the file does not use, with the same last digits as the process `of`. */
  readonly nextProcess: (of: number) => number;
}

export class Pairing {
  readonly clients = new Map<number, Client>();
  /** By session: its process in the file. */
  readonly #sessions: number[] = [];

  clientOf(process: number): Client {
    let client = this.clients.get(process);
    if (client === undefined) {
      client = { id: this.clients.size, process, session: -1, needsSession: true, open: -1 };
      this.clients.set(process, client);
    }
    return client;
  }

  /** Opens a call, which the caller knows by `number`. The client must have no open call. */
  call(client: Client, number: number): void {
    if (client.needsSession) client.session = this.#sessions.push(client.process) - 1;
    client.open = number;
  }

  /** Ends the client's open call. */
  complete(client: Client, endsSession: boolean): void {
    client.open = -1;
    client.needsSession = endsSession || client.process === noProcess;
  }

  /** Numbers the sessions. Only the end of the file tells which numbers are free. */
  finish(): ProcessNumbers {
    const sessions = this.#sessions;
    const nextProcess = numbersAbove([...this.clients.keys()]);
    // The first session of each process keeps the process's number. `unclaimed.delete` returns true only for that first
    // session. If no event names a process, the sessions are simply numbered from 0.
    const unclaimed = new Set(sessions.filter((process) => process !== noProcess));
    const processes =
      unclaimed.size === 0
        ? [...sessions.keys()]
        : sessions.map((process) => (unclaimed.delete(process) ? process : nextProcess(process)));
    const session = sessions.findIndex((process, index) => process !== noProcess && process !== processes[index]);
    const continued = session < 0 ? null : { session, from: sessions[session] ?? 0, to: processes[session] ?? 0 };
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
