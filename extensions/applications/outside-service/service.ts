// The *outside service*: what an application calls in place of its payment provider, its mail server or a webhook. It
// runs inside Minos, so it survives every fault, and knows exactly which calls it has carried out.
//
//   node ──► entrance ──► http.ts or smtp.ts ──► desk.ts (faults) ──► ledger.ts (keys) ──► the user's mock, if any
//
// Each node finds one entrance (entrance.ts) in the variable MINOS_SERVICE_URL, such as `http://127.0.0.1:40123/5f1c…`.
// The random path keeps out whoever was not given the address. A compose file may also have the calls to its own mocks
// led to entrances. They listen only on the loopback interface, or on this machine's side of a network of containers.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { messageOf } from "../../../common/index.js";
import { ClusterError, requireBooted } from "../../../cluster/index.js";
import type { Address, Cluster, HostedService, System } from "../../../cluster/index.js";
import { sourceOfEffects } from "../effects/workload.js";
import { Desk } from "./desk.js";
import type { Entrance, Protocol } from "./entrance.js";
import { httpServerOf } from "./http.js";
import type { Certificates } from "./tls/authority.js";
import { Handshakes } from "./tls/handshakes.js";

/** The environment variable in which a node finds its address of the outside service. */
export const serviceUrlVariable = "MINOS_SERVICE_URL";

/** Whether some of a system's effects, or its ticks, arrive at the outside service. */
export const needsOutsideService = ({ functions, defaults }: Pick<System, "functions" | "defaults">): boolean =>
  (functions.includes("submit") && sourceOfEffects(functions, defaults?.workload_options?.["routes"]) !== "client") ||
  (functions.includes("scheduler") && !functions.includes("ticks"));

/** The outside service of a cluster, if it has one. */
export const outsideServiceOf = ({
  hostedServices = [],
}: Pick<Cluster, "hostedServices">): OutsideService | undefined =>
  hostedServices.find((service) => service instanceof OutsideService);

export class OutsideService implements HostedService {
  readonly name = "the outside service";
  readonly desk = new Desk();
  /** Tells whether an IP address belongs to the run. A cluster sets this if strangers could reach the service's ports. */
  isOwnAddress: (address: string) => Promise<boolean> = async () => true;
  /** Gets each entrance at its first connection. */
  onDialled: (entrance: Entrance) => void = () => undefined;
  /** Gets each entrance whose caller does not trust the run's authority. */
  onDistrust: (entrance: Entrance) => void = () => undefined;

  #certificates: Certificates | null = null;
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #urlsByCaller = new Map<string, string>();

  /** Gives a node its MINOS_SERVICE_URL at `host`, and returns that URL. */
  async admit(caller: string, host: string): Promise<string> {
    const basePath = `/${randomBytes(16).toString("hex")}`;
    const port = await this.open({ caller, protocol: "http", basePath }, host);

    const url = `http://${host}:${port}${basePath}`;
    this.#urlsByCaller.set(caller, url);
    return url;
  }

  /** Lets the entrances that are opened afterwards speak TLS for these hosts. Returns the certificate that callers must trust. */
  async certify(hostnames: readonly string[]): Promise<string> {
    const { certify } = await import("./tls/authority.js");
    this.#certificates = await certify(hostnames);
    return this.#certificates.authority;
  }

  /**
   * Opens an entrance at `host`, which is an IP address of this machine, and returns its port.
   * Throws ClusterError if Minos cannot listen there.
   */
  async open(entrance: Entrance, host: string): Promise<number> {
    const serve = this.#serverOf(entrance);
    const server = createServer({ noDelay: true, pauseOnConnect: true }, (socket) => {
      serve(this.#tracked(socket)).catch(() => socket.destroy());
    });
    this.#servers.push(server.unref());

    try {
      await once(server.listen(0, host), "listening");
      return (server.address() as AddressInfo).port;
    } catch (error) {
      throw new ClusterError(
        `the outside service cannot listen on ${host}: ${messageOf(error)}`,
        "containers can reach this service only if Docker runs on this machine; otherwise give the client the function `effects` (docs/applications.md)",
      );
    }
  }

  /** The variables that tell a node its address. There are none before the node was admitted. */
  environmentOf(caller: string): Readonly<Record<string, string>> {
    const url = this.#urlsByCaller.get(caller);
    return url === undefined ? {} : { [serviceUrlVariable]: url };
  }

  heal(): void {
    this.desk.endAllFaults();
  }

  close(): void {
    this.onDistrust = () => undefined;
    for (const server of this.#servers.splice(0)) server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #tracked(socket: Socket): Socket {
    // STARTTLS takes all listeners from a socket, so no listener could remove it from the set.
    for (const earlier of this.#sockets) if (earlier.destroyed) this.#sockets.delete(earlier);
    this.#sockets.add(socket);
    return socket.on("error", () => undefined);
  }

  /** Returns the function that serves each connection to an entrance. */
  #serverOf(entrance: Entrance): (socket: Socket) => Promise<void> {
    const { mock } = entrance;
    let serve: ((socket: Socket) => void) | undefined;
    let { protocol } = entrance;
    let isDialled = false;

    return async (socket) => {
      if (!(await this.isOwnAddress(socket.remoteAddress ?? ""))) return void socket.destroy();
      if (!isDialled) this.onDialled(entrance);
      isDialled = true;

      if (protocol === undefined && mock !== undefined) {
        const detected = await detectProtocol(socket, this.#tracked(connect(mock)));
        if (detected === null) return this.#passUnread(entrance, socket, mock);
        protocol = detected;
      }

      serve ??= await this.#speakerOf(entrance, protocol ?? "http");
      serve(socket);
    };
  }

  async #speakerOf(entrance: Entrance, protocol: Protocol): Promise<(socket: Socket) => void> {
    const { tls } = entrance;
    const onDistrust = (): void => this.onDistrust(entrance);
    const handshakes = tls && new Handshakes(requireBooted(this.#certificates, "a certificate").server, onDistrust);

    const speak =
      protocol === "smtp"
        ? await (await import("./smtp.js")).smtpServerOf(entrance, this.desk, handshakes)
        : httpServerOf(entrance, this.desk);
    if (handshakes && tls === "implicit") return handshakes.before(speak, protocol);

    return (socket) => {
      speak(socket);
      socket.resume();
    };
  }

  /** Lets a connection through that Minos cannot read, such as one with TLS, and records that it may hide effects. */
  #passUnread({ caller, service }: Entrance, socket: Socket, mock: Address): void {
    const call = { caller, service, method: "TCP", path: `${service}:${mock.port}`, ids: [], unread_body: true };
    pipeline(socket, this.#tracked(connect(mock)), socket, () => undefined);
    // The connection may date from the boot, when nothing is recorded, so each piece of data counts as a call.
    socket.on("data", () => this.desk.onCall({ ...call, result: "carried-out" }));
  }
}

/**
 * Tells the protocol by who speaks first: the server in SMTP, and the caller in HTTP. Resolves to null for any other one,
 * and rejects if either side hangs up. The caller's bytes are put back, and the `probe` to the mock is closed.
 */
function detectProtocol(socket: Socket, probe: Socket): Promise<Protocol | null> {
  return new Promise((resolve, reject) => {
    const finish = (protocol: Protocol | null): void => {
      socket.off("data", onRequest).pause();
      probe.destroy();
      resolve(protocol);
    };
    const onRequest = (bytes: Buffer): void => {
      // HTTP/2 begins with the method PRI.
      finish(/^(?!PRI )[A-Z]+(?: |$)/.test(bytes.toString("latin1", 0, 16)) ? "http" : null);
      socket.unshift(bytes);
    };

    socket.on("data", onRequest).resume();
    socket.once("close", () => probe.destroy());
    probe.once("data", (bytes: Buffer) => finish(bytes.toString().startsWith("220") ? "smtp" : null));
    probe.once("close", () => reject(new Error("the connection has ended before its first byte")));
  });
}
