// A service that Minos itself plays for the nodes, such as a payment provider. It runs inside Minos, so it survives every
// fault. An extension brings it (`ClusterExtension.hostedServices`), and each real cluster connects its nodes to it.

export interface HostedService {
  /** What messages call the service, such as "the outside service". */
  readonly name: string;
  /** Lets a node call the service at `host`, an IP address of this machine. Call it before that node starts. */
  admit(caller: string, host: string): Promise<unknown>;
  /** The environment variables that tell a node its address of the service. There are none before it was admitted. */
  environmentOf(caller: string): Readonly<Record<string, string>>;
  /** Ends all faults of the service. */
  heal(): void;
  close(): void;
}
