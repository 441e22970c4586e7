// Watches the requests to each service that other services call, with a capture of packets beside its packet filter.
//
// A capture begins as soon as the filter runs, because a pool opens its connections during the boot, and only their first
// bytes tell the protocol and the prepared statements. The callers' addresses are known only after the boot, so the
// output waits until then.
import type Docker from "dockerode";
import { messageOf } from "../../../common/index.js";
import { captureProgram, SegmentReader } from "../../../extensions/applications/requests/segments.js";
import type { DirectedLink } from "../../../cluster/index.js";
import type { RequestTrace } from "../../../extensions/applications/requests/trace.js";
import { startInteractive } from "../../index.js";
import type { StartedProject } from "../start.js";

/** A boot with more traffic than this, such as the import of a large database, ends the capture. */
const maxWaitingBytes = 256 * 1024 * 1024;

export class Captures {
  /** For each service whose capture has begun, the function that ends it. */
  readonly #stops = new Map<string, Promise<() => void>>();

  constructor(
    private readonly links: readonly DirectedLink[],
    private readonly trace: RequestTrace,
    private readonly started: () => Promise<StartedProject>,
    private readonly warn: (line: string) => void,
  ) {}

  /** Begins the capture of a service in its filter's container, unless nobody calls it, or it has begun already. */
  begin(docker: Docker, service: string, filterId: string): void {
    const links = this.links.filter(({ to }) => to === service);
    if (links.length === 0 || this.#stops.has(service)) return;

    const onFailure = (why: string): void => {
      if (this.#stops.has(service))
        this.warn(`Minos cannot watch the requests to ${service}, so a report will lack most of them: ${why}`);
    };
    const stop = this.#capture(docker, filterId, links, onFailure).catch((error: unknown) => {
      onFailure(messageOf(error));
      return () => undefined;
    });
    this.#stops.set(service, stop);
  }

  close(): void {
    for (const stopping of this.#stops.values()) void stopping.then((stop) => stop());
    this.#stops.clear();
  }

  async #capture(
    docker: Docker,
    filterId: string,
    links: readonly DirectedLink[],
    onFailure: (why: string) => void,
  ): Promise<() => void> {
    const options = { command: [captureProgram()], action: "capture packets", withErrors: false };
    const { requests: connection, answers: output } = await startInteractive(
      docker,
      docker.getContainer(filterId),
      options,
    );
    connection.on("error", () => undefined).once("close", () => onFailure("the capture of its packets has ended"));
    connection.on("data", () => {
      if (output.writableLength > maxWaitingBytes) connection.destroy();
    });

    const started = await this.started().catch(() => null);
    const reader = new SegmentReader(this.trace, started === null ? new Map() : linksByAddress(links, started));
    output.on("data", (bytes: Buffer) => reader.read(bytes));
    return () => {
      connection.destroy();
      reader.close();
    };
  }
}

function linksByAddress(
  links: readonly DirectedLink[],
  { filters }: StartedProject,
): ReadonlyMap<string, DirectedLink> {
  const networksOf = ({ from }: DirectedLink) => Object.values(filters.get(from)?.NetworkSettings.Networks ?? {});
  return new Map(links.flatMap((link) => networksOf(link).map(({ IPAddress }) => [IPAddress, link])));
}
