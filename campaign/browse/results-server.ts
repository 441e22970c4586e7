// The HTTP server of `minos serve`, which shows the results folder in a browser.
//
//   /             the list of runs        /runs/ID       one run
//   /campaigns    campaigns and hunts     /files/PATH    a stored file, such as a report
//   /violations   violations, grouped by fingerprint (`triage.ts`)
//
// The server only reads, and listens on loopback. It also requires its own address in the `Host` header, so that
// a page of another site cannot reach it by DNS rebinding.
import { once } from "node:events";
import {
  createServer,
  type IncomingMessage,
  type Server,
  type ServerResponse,
  type OutgoingHttpHeaders,
} from "node:http";
import type { AddressInfo } from "node:net";
import { basename, dirname, extname, join, relative, resolve, sep } from "node:path";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import {
  campaignsPage,
  filterNames,
  messagePage,
  reportPage,
  runPage,
  runsPage,
  violationsPage,
  type RunFilter,
} from "../../reports/index.js";
import { ResultsIndex, storedFile } from "./results-index.js";
import { triage } from "./triage.js";
import { rerunOfStored } from "../../plan/index.js";
import { asTyped, DamagedFile } from "../../run/index.js";

export interface ResultsServerOptions {
  readonly resultsFolder: string;
  /** With 0, the operating system chooses a free port. */
  readonly port: number;
  /** Receives errors from handling requests. */
  readonly onError: (error: unknown) => void;
}

/** Starts the server. Rejects if the port is in use. */
export async function serveResults({ resultsFolder, port, onError }: ResultsServerOptions) {
  const index = new ResultsIndex(resultsFolder);
  const server = createServer((request, response) => {
    answer(request, response, { resultsFolder, index, port: portOf(server) }).catch((error: unknown) => {
      // A client that disconnects is not an error.
      if (!response.destroyed && !isDisconnect(error)) onError(error);
      if (response.headersSent) response.destroy();
      else
        send(
          response,
          500,
          messagePage("It failed", "Minos could not build this page. The terminal of minos serve shows the error."),
        );
    });
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${portOf(server)}/`,
    /** Stops the server and aborts open responses. */
    close: () => new Promise<void>((done) => server.close(() => done()).closeAllConnections()),
  };
}

const portOf = (server: Server): number => (server.address() as AddressInfo).port;
const isDisconnect = (error: unknown): boolean =>
  ["ERR_STREAM_PREMATURE_CLOSE", "ECONNRESET", "EPIPE"].includes((error as NodeJS.ErrnoException).code ?? "");

const html = "text/html; charset=utf-8";
/** The content type by a file's extension. All other files are served as plain text. */
const contentTypes: Readonly<Record<string, string>> = { ".html": html, ".json": "application/json; charset=utf-8" };
/**
 * The content security policies, for the server's own pages and for stored files. A page needs styles and forms.
 * A stored file may be a report, which needs scripts, but no network.
 */
const policies = {
  page: "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'",
  file: "sandbox allow-scripts allow-downloads allow-popups; default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data: blob:; font-src data:; base-uri 'none'",
};

interface Context {
  readonly resultsFolder: string;
  readonly index: ResultsIndex;
  readonly port: number;
}

async function answer(request: IncomingMessage, response: ServerResponse, context: Context): Promise<void> {
  if (request.method !== "GET" && request.method !== "HEAD")
    return send(response, 405, messagePage("Not allowed", "This server only shows results, and cannot change them."), {
      allow: "GET, HEAD",
    });
  const hosts = ["127.0.0.1", "localhost"].map((name) => `${name}:${context.port}`);
  if (!hosts.includes(request.headers.host ?? ""))
    return send(response, 421, messagePage("Wrong host", `Ask for it as http://${hosts[0] ?? ""}/`));

  const url = new URL(request.url ?? "/", "http://results");
  const [route = "", ...rest] = url.pathname.slice(1).split("/");
  const path = decodePath(rest);
  if (path === null) return notFound(response);
  switch (route) {
    case "":
      return send(response, 200, await listOf(url, context));
    case "campaigns":
      return send(response, 200, campaignsPage(await context.index.campaigns()));
    case "violations":
      return send(response, 200, await violationsOf(context));
    case "runs":
      return sendRun(response, path, context);
    case "files":
      return sendFile(response, path, context);
    default:
      return notFound(response);
  }
}

/** Decodes a URL path; null if it is malformed. */
function decodePath(parts: readonly string[]): string | null {
  try {
    return parts.map((part) => decodeURIComponent(part)).join("/");
  } catch {
    return null;
  }
}

function filterOf(url: URL): RunFilter {
  const values = filterNames.map((name) => [name, url.searchParams.get(name)?.trim() ?? ""] as const);
  return Object.fromEntries(values) as unknown as RunFilter;
}

async function listOf(url: URL, { index }: Context): Promise<string> {
  const page = Number(url.searchParams.get("page") ?? 1);
  return runsPage(await index.runs(), filterOf(url), Number.isInteger(page) ? page : 1);
}

async function violationsOf({ resultsFolder, index }: Context): Promise<string> {
  const root = resolve(resultsFolder);
  const { runs, leftOut } = await index.forTriage();
  const groups = triage(runs).map((group) => {
    const { message, path } = group.cheapest;
    return { ...group, message, cheapest: relative(root, path).split(sep).join("/") };
  });
  return violationsPage(groups, leftOut.length);
}

async function sendRun(response: ServerResponse, id: string, { resultsFolder, index }: Context): Promise<void> {
  const details = await index.judgedRun(id.replace(/\/$/, ""));
  if (details === null) return notFound(response);
  const { violations = [], unknown = [], warnings = [] } = details.verdict ?? {};
  // The command that makes this run again.
  const again = asTyped(rerunOfStored(join(resultsFolder, details.run.id)));
  send(response, 200, runPage({ ...details, again, violations, unknown, warnings }));
}

/** Sends a stored file. A campaign's page that is out of date, or a report that cannot be trusted, is built anew. */
async function sendFile(response: ServerResponse, path: string, { resultsFolder, index }: Context): Promise<void> {
  const live = basename(path) === "summary.html" ? await index.livePage(dirname(path)) : null;
  if (live !== null) return send(response, 200, live);

  const found = await storedFile(resultsFolder, path);
  const run = basename(path) === "report.html" ? await index.run(dirname(path)) : null;
  // A report that was cut off, as by a crash, lacks its closing tag.
  const isComplete = async (): Promise<boolean> =>
    found !== null && /<\/html>\s*$/.test(await text(found.open(Math.max(0, found.bytes - 16))));
  // If the run has no usable verdict, its stored report may be about another history. So build the report anew.
  if (run !== null && (run.verdict === null || !(await isComplete()))) {
    const report = index.report(run);
    if (report instanceof DamagedFile) return send(response, 404, messagePage("No report", report.brief));
    return send(response, 200, reportPage(report), { "content-security-policy": policies.file });
  }

  if (found === null) return notFound(response);
  const type = contentTypes[extname(path)] ?? "text/plain; charset=utf-8";
  response.writeHead(200, headersOf(type, policies.file, found.bytes));
  if (response.req.method === "HEAD") {
    response.end();
    return;
  }
  const input = found.open();
  // If the response is already closed, `pipeline` may reject without closing the file. So close it here in any case.
  await pipeline(input, response).finally(() => input.destroy());
}

function notFound(response: ServerResponse): void {
  send(response, 404, messagePage("Not here", "The results folder has no such page or file."));
}

const headersOf = (type: string, policy: string, bytes: number) => ({
  "content-type": type,
  "content-security-policy": policy,
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  "cache-control": "no-store",
  "content-length": String(bytes),
});

/** Sends a page. Node.js leaves out the body of an answer to HEAD. */
function send(response: ServerResponse, status: number, page: string, extraHeaders: OutgoingHttpHeaders = {}): void {
  response.writeHead(status, { ...headersOf(html, policies.page, Buffer.byteLength(page)), ...extraHeaders }).end(page);
}
