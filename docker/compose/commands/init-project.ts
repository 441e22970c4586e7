// What `minos init` sets up for a compose file or for manifests, and which commands it tells the user to run next. With
// --test or --language, it writes a client for the user to fill in, and for a compose file a workflow for GitHub Actions.
import { existsSync, statSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { firstHuntOption, type Setup } from "../../../cli/index.js";
import { isInstalledInImage, packageInfo, UsageError } from "../../../common/index.js";
import { isInstalledFor, quoted, throughNpx } from "../../../run/index.js";
import { envFileSteps } from "./init-env-files.js";
import { subjects, type ClientChoice, type LanguageName } from "./init-questions.js";
import { workflowFor, type SetUpSteps } from "./init-workflow.js";

interface Language {
  /** The source file of the client, which has the TODOs. */
  readonly source: string;
  /** The commands to run after each change of the client. */
  readonly build: readonly string[];
  /** What building or starting the client leaves behind, as patterns for `.gitignore`. */
  readonly generated: readonly string[];
  /** The command that starts the client. */
  readonly client: string;
  /** The workflow's steps that make the client ready. */
  readonly setUp: SetUpSteps;
}

const goBuild = "go -C minos-client build -o client .";

const languages = {
  go: {
    source: "minos-client/main.go",
    // The client is built once, because `go run` would link it again each time that Minos starts a client process.
    build: [goBuild],
    generated: ["/minos-client/client"],
    client: "minos-client/client",
    setUp: (inProject) => [
      "- uses: actions/setup-go@v7",
      "  with:",
      `    go-version-file: ${inProject("minos-client/go.mod")}`,
      `- run: ${goBuild}`,
    ],
  },
  python: {
    source: "minos_client.py",
    build: [],
    generated: ["__pycache__/"],
    client: "python3 minos_client.py",
    setUp: () => [
      "- uses: actions/setup-python@v7",
      "  with:",
      '    python-version: "3.15"',
      "# TODO: Install what the client imports.",
      "# - run: pip install -r requirements.txt",
    ],
  },
  // The workflow installs Node.js and the project's packages anyway.
  javascript: {
    source: "minos-client.mjs",
    build: [],
    generated: [],
    client: "node minos-client.mjs",
    setUp: () => [],
  },
} as const satisfies Record<LanguageName, Language>;

export interface ProjectFlags extends ClientChoice {
  readonly compose?: string;
  readonly client?: string;
  readonly profile?: string;
  readonly allow?: string;
}

/**
 * Plans the setup in the folder `path` for a compose file, or several with commas between them. The workflow runs the matrix only
 * with `hasBreakableLink`, because the matrix breaks the requests between services. Throws UsageError.
 */
export function composeSetup(compose: string, flags: ProjectFlags, path: string, hasBreakableLink = false) {
  const files = compose.split(",");
  const missing = files.find((file) => !existsSync(file) || !statSync(file).isFile());
  if (missing !== undefined)
    throw new UsageError(`--compose: there is no file ${missing}`, "name the compose file that starts your system");

  const relativeFiles = pathsFrom(path, files);
  const { language, ...setup } = clientSetup(flags, path, {
    options: { compose: relativeFiles, profile: flags.profile },
    runsInImageOnMac: true,
  });
  const hunt = flags.test === "effects" && hasBreakableLink ? "firstDepth" : "search";
  const setUp: SetUpSteps = (inProject) => [
    ...envFileSteps(files, resolve(path)),
    ...(language?.setUp(inProject) ?? []),
  ];
  const workflow = language ? [workflowFor(resolve(path), setUp, hunt)] : [];

  return {
    ...setup,
    written: new Map([...workflow, ...setup.written]),
    /** The options for finding the roles of the services. */
    options: {
      file: files,
      client: flags.client,
      profiles: flags.profile?.split(","),
      allow: flags.allow?.split(","),
      recoveryBound: flags.recoveryBound,
      testsEffects: flags.test === "effects",
    },
  };
}

/** The next steps run in the new folder, so their paths start there. */
export const pathsFrom = (folder: string, paths: readonly string[]): string =>
  paths.map((path) => relative(folder, path) || ".").join();

/** What the next steps must know about the files that start the system. */
interface SystemFiles {
  /** The fields of minos.yaml that name the files. */
  readonly options: NonNullable<Setup["defaults"]>;
  /** The value of `--context` for the steps that start nodes. */
  readonly context?: string;
  /** Whether the client runs in the image of Minos on a Mac, so that it must be built for Linux. */
  readonly runsInImageOnMac: boolean;
}

/** Plans the client and the next steps. */
export function clientSetup(flags: ProjectFlags, path: string, systemFiles: SystemFiles) {
  const { options, context, runsInImageOnMac } = systemFiles;
  const { test = "store" } = flags;
  const directory = resolve(path);
  const languageName = flags.language ?? (flags.test === undefined ? undefined : "python");
  const language: Language | undefined = languageName && languages[languageName];
  const client = language?.client ?? flags.client;

  // No file holds a context, and `init` does not read the project file that it writes.
  const inContext = context === undefined ? "" : ` --context ${quoted(context)}`;
  const filesForInit = Object.entries({ ...options, allow: flags.allow }).flatMap(([flag, value]) =>
    value === undefined ? [] : [`--${flag} ${quoted(value)}`],
  );
  const subcommands = client
    ? [`check-system${inContext}`, `hunt ${firstHuntOption}${inContext}`]
    : [["init --test TEST --language python", ...filesForInit].join(" ")];
  const minos = language && !isInstalledInImage() ? throughNpx : "minos";
  const commands = subcommands.map((subcommand) => `${minos} ${subcommand}`);

  // Go is the only language with a build.
  const needsLinuxBuild = process.platform === "darwin" && runsInImageOnMac;
  const build = (language?.build ?? []).map((step) => (needsLinuxBuild ? `GOOS=linux ${step}` : step));

  const written = new Map<string, string>();
  if (language && !existsSync(join(directory, ".gitignore"))) {
    const ignored = ["node_modules/", "/results/", ...language.generated];
    written.set(".gitignore", `${ignored.join("\n")}\n`);
  }

  const meanings = Object.entries(subjects).map(([name, { description }]) => [name, description] as const);
  // Minos does not know what a client of the user's own tests, so it cannot choose a tutorial for it.
  const guideWithoutTemplate = client === undefined ? undefined : "README.md";

  return {
    /** The folders in `examples/` whose files are copied: the part to fill in, and the one that speaks the protocol. */
    templates: languageName ? [test, "library"].map((part) => join("client-scaffold", part, languageName)) : [],
    /** The page in `docs/` that explains the next steps. */
    guide: language ? subjects[test].guide : guideWithoutTemplate,
    tests: client === undefined ? Object.fromEntries(meanings) : undefined,
    /** The generated files, by their paths. */
    written,
    defaults: { ...options, allow: flags.allow, client },
    source: language?.source,
    /** The commands for the user to run next. */
    steps: language ? [...installSteps(directory), ...build, ...commands] : commands,
    language,
  };
}

/**
 * The commands that install Minos in the project in `directory`, unless it is installed there. They pack Minos into an
 * archive in that folder. A plain `npm install` would only link to this copy of Minos, which does not exist in CI.
 * package.json must not name the archive, or else `npm ci` would fail in a Dockerfile that has copied only package*.json.
 */
function installSteps(directory: string): readonly string[] {
  if (isInstalledInImage() || isInstalledFor(directory)) return [];
  const archive = `"./$(npm pack --silent --ignore-scripts ${quoted(packageInfo().root)})"`;
  return [
    ...(existsSync(join(directory, "package.json")) ? [] : ["npm init --yes"]),
    `npm install --no-save --ignore-scripts ${archive}`,
  ];
}
