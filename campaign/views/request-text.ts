// Words which kinds of requests a hunt has hit (../summary/request-reach.ts):
//
//   requests 11 of 13 kinds of requests between services were hit in every way
//            never hit: worker>db: UPDATE jobs SET failed = ? WHERE id = ?
//            partly hit: api>db: ROLLBACK (not by caller-killed)
import { plural } from "../../common/index.js";
import type { ReachedRequest } from "../../run/index.js";
import { unfinishedAmong } from "../summary/request-reach.js";
import { prose, type SummaryLine } from "./summary-line.js";

/** The page lists this many kinds. The file summary.json has all. */
const maxListed = 50;

/** The lines of a summary. There are none if no service has called another. */
export function requestLines(requests: readonly ReachedRequest[]): readonly SummaryLine[] {
  if (requests.length === 0) return [];

  const namedCount = requests.filter(({ unreadable }) => unreadable === undefined).length;
  const unfinished = unfinishedAmong(requests).toSorted((first, second) => first.hit.length - second.hit.length);
  const retryHits = requests.reduce((sum, request) => sum + request.retry_hits, 0);
  const share = `${namedCount - unfinished.length} of ${plural(namedCount, "kind")} of requests between services`;
  const total =
    namedCount === 0
      ? "Minos could read no request between services"
      : `${share} were hit in every way, and ${plural(retryHits, "break")} hit a retry`;

  const rest =
    unfinished.length > maxListed ? [`and ${unfinished.length - maxListed} more, which summary.json lists`] : [];
  const details = [...unfinished.slice(0, maxListed).map(describeUnfinished), ...rest, ...unreadableLinks(requests)];
  return prose("requests", total, ...details);
}

function describeUnfinished({ link, kind, hit, not_hit: missed }: ReachedRequest): string {
  return hit.length === 0
    ? `never hit: ${link}: ${kind}`
    : `partly hit: ${link}: ${kind} (not by ${missed.join(", ")})`;
}

function unreadableLinks(requests: readonly ReachedRequest[]): readonly string[] {
  const consequence = "so Minos can hit its requests only by their order, and cannot say which ones it has missed";
  const lines = requests.flatMap(({ link, unreadable }) => {
    if (unreadable === "encrypted") return `${link} is encrypted, ${consequence}; turn TLS off for the test`;
    if (unreadable === "lost-place")
      return `${link} has a connection in which the reader lost its place, ${consequence}`;
    return unreadable === "unknown" ? `${link} has a protocol that Minos cannot read, ${consequence}` : [];
  });
  return [...new Set(lines)];
}
