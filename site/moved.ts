// The pages of docs/ that have become parts of other pages. Stored verdicts, issues and bookmarks still link to them.
//
// Each keeps a short file that names its new place, which tools/generated-docs.ts writes. That file works on GitHub and in
// the package, and the site forwards from it at once.
import { readdirSync } from "node:fs";

/** The new place of each page, as a link from docs/. */
export const movedPages: Readonly<Record<string, string>> = {
  "backends.md": "compose.md#backends",
  "campaigns.md": "hunt.md#campaigns",
  "checks-between-trials.md": "verdict.md#checks-between-trials",
  "client-libraries.md": "clients.md#test-a-client-library",
  "crashes.md": "verdict.md#crashes",
  "deep.md": "faults.md#crash-points",
  "durability.md": "faults.md#power-cuts",
  "elections.md": "applications.md#elections-and-locks",
  "image.md": "compose.md#run-wherever-docker-runs",
  "jobs.md": "applications.md#exclusive-and-scheduled-jobs",
  "kubernetes-tutorial.md": "kubernetes.md#test-a-system-on-kubernetes",
  "mutants.md": "simulation.md#mutants",
  "not-tested.md": "verdict.md#what-a-run-has-tested",
  "outside-service.md": "applications.md#the-outside-service",
  "own-rule.md": "applications.md#a-rule-of-your-own",
  "reboots.md": "faults.md#what-a-restart-resets",
  "requests.md": "applications.md#requests-between-services",
  "samples.md": "start.md#sample-reports",
  "speed.md": "faults.md#speed",
  "store.md": "systems.md#the-included-store",
  "test-strength.md": "verdict.md#test-strength",
  "upgrades.md": "systems.md#test-a-rolling-upgrade",
  "yardstick.md": "../bench/YARDSTICK.md",
};

/** The text of the file that stays at the old address. */
export const forwardingPage = (place: string): string =>
  `# This page has moved\n\nIts subject is now in [${place}](${place}).\n`;

/** The names of the pages in this folder, without those that only forward. */
export const pagesIn = (folder: string): readonly string[] =>
  readdirSync(folder).filter((name) => name.endsWith(".md") && !(name in movedPages));
