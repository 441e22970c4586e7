// The answer 503 of HTTP (RFC 9110, section 15.6.4), which a server or its proxy can give to any request.
import type { Refusal } from "./refusal.js";

const body = "Service Unavailable\n";

/** `head` is that of the request, and `connection` its header of that name. The server never sees the request. */
export function unavailable(head: string, connection: string, length: number): Refusal {
  const isFirstVersion = /^.* HTTP\/1\.0\r\n/.test(head);
  const staysOpen = isFirstVersion ? /\bkeep-alive\b/i.test(connection) : !/\bclose\b/i.test(connection);

  async function carryOut() {
    const lines = [
      "HTTP/1.1 503 Service Unavailable",
      `Date: ${new Date().toUTCString()}`,
      "Content-Type: text/plain",
      `Content-Length: ${body.length}`,
      `Connection: ${staysOpen ? "keep-alive" : "close"}`,
      "",
      head.startsWith("HEAD ") ? "" : body,
    ];
    return { answer: Buffer.from(lines.join("\r\n")), isRefused: true, closesConnection: !staysOpen };
  }
  return { error: "unavailable", length, carryOut };
}
