// The files and the next steps of `minos init --compose`: with --language, a client to fill in and a workflow for CI.
import { existsSync, statSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { composeFileIn } from "../../docker/compose/index.js";
import { packageInfo, UsageError } from "../../common/index.js";
import { isInstalledFor, quoted, throughNpx } from "../../run/index.js";

interface Language {
  /** The file with the places to fill in. */
  readonly source: string;
  /** What must run after each change of the client. */
  readonly build: readonly string[];
  readonly client: string;
  /** The lines of the workflow's steps that make the client ready. */
  readonly setUp: readonly string[];
}

const goBuild = "go -C minos-client build -o client .";

const languages = {
  go: {
    source: "minos-client/main.go",
    // `go run` would link the client again for each of its processes.
    build: [goBuild],
    client: "minos-client/client",
    setUp: ["- uses: actions/setup-go@v5", "  with:", "    go-version-file: minos-client/go.mod", `- run: ${goBuild}`],
  },
  python: {
    source: "minos_client.py",
    build: [],
    client: "python3 minos_client.py",
    setUp: [
      "- uses: actions/setup-python@v5",
      "  with:",
      '    python-version: "3.12"',
      "# TODO: Install what the client imports.",
      "# - run: pip install -r requirements.txt",
    ],
  },
} as const satisfies Record<string, Language>;

export const languageNames = Object.keys(languages);

export interface ComposeFlags {
  readonly compose?: string;
  readonly language?: keyof typeof languages;
  readonly client?: string;
  readonly profile?: string;
  readonly allow?: string;
}

/** What `init` does for the compose file of the options, or else of `path`; null without one. Throws UsageError. */
export function composeSetup(flags: ComposeFlags, path: string) {
  const { language: name, compose = composeFileIn(path) } = flags;
  const [idle] = (["language", "client", "profile", "allow"] as const).filter((flag) => flags[flag] !== undefined);
  if (compose === undefined && idle === undefined) return null;
  if (compose === undefined) throw new UsageError(`--${idle} needs --compose`, "add --compose docker-compose.yml");
  const files = compose.split(",");
  const directory = resolve(path);
  const lacking = files.find((one) => !existsSync(one) || !statSync(one).isFile());
  if (lacking !== undefined)
    throw new UsageError(`--compose: there is no file ${lacking}`, "name the compose file that starts your system");
  const language: Language | undefined = name && languages[name];
  const file = files.map((one) => relative(directory, resolve(one))).join();
  const given = { compose: file, profile: flags.profile, allow: flags.allow, client: language?.client ?? flags.client };
  const args = Object.entries(given).flatMap(([flag, value]) => (value ? `--${flag} ${quoted(value)}` : []));
  const commands = given.client ? ["check-system", "run"] : ["run --dry-run", "init --language python"];
  const checks = commands.map((command) => [language ? throughNpx : "minos", command, ...args].join(" "));
  return {
    templates: name && join("client-scaffold", name),
    written: new Map(language && [[join(".github", "workflows", "minos.yml"), workflowOf(file, language)]]),
    source: language?.source,
    steps: language ? [...installSteps(directory), ...language.build, ...checks] : checks,
    options: { file: files, client: flags.client, profiles: flags.profile?.split(","), allow: flags.allow?.split(",") },
  };
}

/** An archive in the project also installs in CI, where a link to this copy of Minos would lead nowhere. */
function installSteps(directory: string): readonly string[] {
  if (isInstalledFor(directory)) return [];
  const archive = `"./$(npm pack --silent --ignore-scripts ${quoted(packageInfo().root)})"`;
  return [
    ...(existsSync(join(directory, "package.json")) ? [] : ["npm init --yes"]),
    `npm install --save-dev --ignore-scripts ${archive}`,
  ];
}

const workflowOf = (
  file: string,
  { setUp, client }: Language,
): string => `# Tests the system of the compose file under faults. The job is green only if each run is valid.
name: minos
on: pull_request
permissions:
  contents: read
jobs:
  minos:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - run: npm ci
${setUp.map((line) => `      ${line}`).join("\n")}
      - uses: ./node_modules/minos-suite
        with:
          compose: ${JSON.stringify(file)}
          client: ${client}
          seeds: 1..3
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: minos-store
          path: store
`;
