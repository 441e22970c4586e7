// Parses and formats addresses as Toxiproxy's API writes them: `host:port`, or `[host]:port` for IPv6.
import type { Address } from "../types.js";

/** The groups are a host in brackets, a host without them, and the port. */
const addressPattern = /^(?:\[([^\]]*)\]|([^:[\]]*)):([0-9]{1,5})$/;

/** Parses an address, or throws an Error. The host may be empty. */
export function parseAddress(text: string): Address {
  if (!text.includes(":")) throw new Error(`address ${text}: missing port in address`);

  const match = addressPattern.exec(text);
  const port = Number(match?.[3]);
  if (match === null || port > 65535) throw new Error(`address ${text}: invalid port`);
  return { host: match[1] ?? match[2] ?? "", port };
}

export function formatAddress(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
