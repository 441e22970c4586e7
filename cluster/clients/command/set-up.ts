// Waits until a system that has just started serves a client command, the user's client in any language. A node may be
// up long before that, for example while the cluster elects its first leader. So Minos sends the client's `setup`
// request, and then reads a key that nobody has written, and it repeats both until they succeed. The answer to that
// read also shows whether the client reports an absent key as the protocol says.
import { statSync } from "node:fs";
import { unlessAborted, withLimit } from "../../../common/index.js";
import { servingOf, SystemFailed } from "../../index.js";
import type { ClientRequest, ClientSite, NodeName } from "../../index.js";
import { canonical, transactionFunction, type JsonValue } from "../../../history/index.js";
import { withPrefixedKeys } from "./client.js";
import type { DescribedClient } from "./describe.js";
import { Outputs, type JsonTransactionStep } from "./outputs.js";
import { Lease, type Destination, type Pool } from "./pool.js";
import { seeProtocol, type Request, type OutputCheck } from "./protocol.js";

export interface SetUpOptions {
  readonly described: DescribedClient;
  readonly site: ClientSite;
  readonly pool: Pool;
  /** The server of each thread, by the thread's number. */
  readonly destinations: readonly Destination[];
  /** The prefix of all keys. */
  readonly prefix: string;
  /** The limit of one read. */
  readonly readMs: number;
  /** The file that holds the standard error of the client's processes. */
  readonly logPath: string;
  /** Returns the first violation of the protocol by any process. That ends the wait, because retries cannot cure it. */
  readonly mistake: () => string | null;
}

/** Libraries word a failed check of a certificate in many ways. This pattern only chooses a hint. */
const mentionsCertificate = /certificate|x509/i;
const certificateHint = "check the certificate against the name in `hostnames` of open (docs/compose.md#tls)";

const retryMs = 100;
/** After this time, the user learns what Minos waits for. */
const reportWaitAfterMs = 5_000;
/** No workload writes this key. */
const probeKey = "unwritten";

export class SetUp {
  /** The servers that have not served yet, each with its last error. */
  readonly #errors = new Map<Destination, string>();

  constructor(private readonly options: SetUpOptions) {}

  /**
   * Opens a process for each thread, sends `setup`, and reads until the system serves. Rejects with SystemFailed if it
   * does not serve within the boot time-out. It gives up after a third of that time already if the clients seem to have
   * been sent to the wrong nodes (see `#tryOtherServices`).
   */
  async perform(signal: AbortSignal): Promise<void> {
    const { site, pool, destinations } = this.options;
    const { bootTimeoutMs } = site.system.timing;
    const leases = destinations.map((destination) => new Lease(pool, destination));
    const earlyFailure = new AbortController();
    const reportWait = (): void =>
      site.emit({ type: "output", line: `the system does not serve yet: ${this.#describeErrors()}` });
    const timers = [
      setTimeout(reportWait, reportWaitAfterMs),
      setTimeout(() => void this.#tryOtherServices(earlyFailure), bootTimeoutMs / 3),
    ];

    const wait = (limited: AbortSignal) => unlessAborted(limited, this.#untilServing(leases, limited));
    try {
      await withLimit(AbortSignal.any([signal, earlyFailure.signal]), bootTimeoutMs, wait);
    } catch (error) {
      if (error instanceof SystemFailed || signal.aborted) throw error;
      throw (
        (earlyFailure.signal.reason as SystemFailed | undefined) ?? this.#failure(` within ${bootTimeoutMs / 1000} s`)
      );
    } finally {
      timers.forEach(clearTimeout);
      for (const lease of leases) lease.close();
    }
  }

  /**
   * The nodes that have served the client. A client without a read is only opened, and an `open` that succeeds at every node has
   * most likely connected to none.
   */
  async serving(nodes: readonly NodeName[]): Promise<readonly NodeName[]> {
    const serving = await this.#tryEach(nodes);
    return this.#probe() === null && serving.length === nodes.length ? [] : serving;
  }

  /** Tries a read at each of the nodes, and returns those at which it has not failed. */
  async #tryEach(nodes: readonly NodeName[]): Promise<readonly NodeName[]> {
    const leases = nodes.map((node) => new Lease(this.options.pool, node));
    const errors = await Promise.all(leases.map((lease) => this.#read(lease).finally(() => lease.close())));
    return nodes.filter((_, index) => errors[index] === null);
  }

  /**
   * The nodes of a system may run different services (`System.services`), of which only one is meant for clients. This
   * tries a read at the nodes whose service differs from that of the failing servers. If such a node serves it, Minos
   * has probably chosen the wrong service. Waiting is then useless, so this aborts `earlyFailure` with an error that
   * says so.
   */
  async #tryOtherServices(earlyFailure: AbortController): Promise<void> {
    const { system, nodes } = this.options.site;
    const failing = [...this.#errors.keys()];
    const isOfOtherService = (node: NodeName) =>
      failing.every((server) => server && system.services?.[server] !== system.services?.[node]);
    const candidates = failing.length === 0 ? [] : nodes.filter(isOfOtherService);

    const serving = (await this.#tryEach(candidates)).join();
    const advice = `if ${serving} should get the clients, add --serve ${serving}; otherwise raise x-minos.boot_timeout`;
    if (serving !== "" && this.#errors.size > 0) earlyFailure.abort(this.#failure(`, although ${serving} did`, advice));
  }

  /** Lists the last errors, such as "n1, n2: get: no leader; n3: open: refused". */
  #describeErrors(): string {
    const descriptions = [...new Set(this.#errors.values())].map((error) => {
      const servers = [...this.#errors.keys()].filter(
        (server) => server !== null && this.#errors.get(server) === error,
      );
      return servers.length === 0 ? error : `${servers.join(", ")}: ${error}`;
    });
    return descriptions.join("; ") || "the client is still connecting";
  }

  /** Creates the error of a failed set-up. Its hint points to the logs that may show the cause. */
  #failure(detail: string, ...hints: string[]): SystemFailed {
    const { site, logPath } = this.options;
    const [node] = [...this.#errors.keys()].map((destination) => destination ?? site.nodes[0]);
    if (site.hostnames !== undefined && mentionsCertificate.test(this.#describeErrors())) hints.push(certificateHint);
    if (node && site.logOf) hints.push(`the log of ${node} is ${site.logOf(node)}`);
    if (statSync(logPath, { throwIfNoEntry: false })?.size) hints.push(`the client's standard error is in ${logPath}`);
    const message = `the system did not serve the client${detail}: ${this.#describeErrors()}`;
    return new SystemFailed(message, hints.join("; ") || null);
  }

  async #untilServing(leases: readonly Lease[], signal: AbortSignal): Promise<void> {
    const { described, site, destinations } = this.options;
    const { timing } = site.system;
    const { onlyLeaderServes } = servingOf(site.system, site.nodes);
    const onePerServer = leases.filter((_, index) => destinations.indexOf(destinations[index] ?? null) === index);

    if (described.hasSetUp)
      await this.#retryUntilOneSucceeds(onePerServer, signal, (lease) =>
        this.#ask(lease, { f: "setup" }, timing.bootTimeoutMs),
      );
    if (onlyLeaderServes) await this.#retryUntilOneSucceeds(onePerServer, signal, this.#read);
    else await Promise.all(onePerServer.map((lease) => this.#retryUntilOneSucceeds([lease], signal, this.#read)));

    // Now the processes of all threads are opened. A failure is ignored, because the thread's first operation tries
    // again.
    await Promise.all(leases.map((lease) => lease.prepare(timing.bootTimeoutMs)));
    this.#assertProtocol();
  }

  /**
   * Reads through the lease, or only opens its process if the client has no suitable read. Returns the error, or null.
   */
  readonly #read = (lease: Lease): Promise<string | null> => {
    const probe = this.#probe();
    const { site, readMs } = this.options;
    if (probe === null) return lease.prepare(site.system.timing.bootTimeoutMs);
    return this.#ask(lease, probe.request, readMs, probe.check);
  };

  /** Tries the leases in turn, until one has no error. */
  async #retryUntilOneSucceeds(
    leases: readonly Lease[],
    signal: AbortSignal,
    attempt: (lease: Lease) => Promise<string | null>,
  ) {
    for (;;) {
      for (const lease of leases) {
        signal.throwIfAborted();
        if (!this.#errors.has(lease.destination)) this.#errors.set(lease.destination, "the client has not answered");
        const error = await attempt(lease);
        this.#assertProtocol();
        if (error === null) return leases.forEach(({ destination }) => this.#errors.delete(destination));
        this.#errors.set(lease.destination, error);
      }
      await new Promise((resolve) => setTimeout(resolve, retryMs));
    }
  }

  #assertProtocol(): void {
    const mistake = this.options.mistake();
    if (mistake !== null) throw new SystemFailed(mistake, seeProtocol);
  }

  /** Sends a request. Returns the error, or null if it has succeeded. */
  async #ask(lease: Lease, request: Request, limitMs: number, check?: OutputCheck): Promise<string | null> {
    const error = await lease.prepare(this.options.site.system.timing.bootTimeoutMs);
    if (error !== null) return error;
    const reply = await lease.ask(request, limitMs, check);
    if (reply.kind === "ok") return null;
    return reply.kind === "fail" || reply.kind === "info" ? `${request.f}: ${reply.error}` : reply.error;
  }

  /** A read of the unwritten key, with the check for its answer. Null if the client has no function for that. */
  #probe(): { readonly request: Request; readonly check: OutputCheck } | null {
    const { described, site, prefix } = this.options;
    // The `get` of a rule is the application's own, and may need an input, or answer anything for an unknown key.
    if (described.rule !== undefined) return null;

    const reads: readonly ClientRequest[] = [
      // A client that has `get` without `put` must belong to a workload that the user has written. Minos does not know
      // which keys such a `get` accepts, so it does not call it.
      ...(described.functions.includes("put") ? [{ function: "get", key: probeKey, input: null }] : []),
      { function: transactionFunction, key: null, input: [["r", probeKey, null]] },
    ];
    const read = reads.find((candidate) => described.functions.includes(candidate.function));
    if (read === undefined) return null;

    const { function: f, key, input } = withPrefixedKeys(read, prefix);
    const { initialValue } = site.system;
    const checkForm = new Outputs(initialValue).expect({ function: f, key, input });
    // A transaction of a client that stores only lists may read an absent key as the empty list.
    const valuesOfAbsentKey = f === "get" ? [initialValue] : [initialValue, null, []];
    const checkValue = (output: JsonValue): string | null => {
      const value = f === "get" ? output : ((output as readonly JsonTransactionStep[])[0]?.[2] ?? null);
      if (valuesOfAbsentKey.some((allowed) => canonical(allowed) === canonical(value))) return null;
      return `but no client wrote the key "${prefix}${probeKey}", so its read gives ${JSON.stringify(initialValue)}`;
    };
    return { request: { f, key, input }, check: (output) => checkForm?.(output) ?? checkValue(output) };
  }
}
