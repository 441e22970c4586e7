// What a system of the catalogue provides so that Minos can install its versions. Minos downloads nothing by itself: it
// runs the ordinary client of a registry, so the user's mirrors, proxies and caches apply, and so do that client's
// checks of what it downloads.

/** A program that the machine must have before an installation begins. */
export interface Tool {
  /** A name on PATH, or an absolute path. */
  readonly program: string;
  /** How to get the program. */
  readonly advice: string;
}

export const tools = {
  go: { program: "go", advice: "install a current Go from https://go.dev/dl" },
  java: { program: "java", advice: "install Java 17 or later (on Debian: sudo apt-get install default-jre-headless)" },
  maven: { program: "mvn", advice: "install Maven (on Debian: sudo apt-get install maven)" },
  micromamba: { program: "micromamba", advice: "install micromamba, as https://mamba.readthedocs.io describes" },
  // The system's Python is used, because a confined node cannot reach one in a home folder.
  python: { program: "/usr/bin/python3", advice: "install Python (on Debian: sudo apt-get install python3-venv)" },
} as const satisfies Record<string, Tool>;

/** One call of a program. */
export interface Step {
  /** What the call does, such as "compiling the server". The progress and the error of a failed step show it. */
  readonly activity: string;
  readonly program: string;
  readonly args: readonly string[];
  /** Variables in addition to the user's. */
  readonly environment?: Readonly<Record<string, string>>;
}

export interface Installation {
  /** Three numbers with dots between them, so the version is safe in a path, an argument or a file. */
  readonly version: string;
  /** The absolute path of an empty folder. The folder is never moved, so its files may contain that path. */
  readonly folder: string;
  /** Runs a step in `folder`, and rejects if it fails. */
  readonly run: (step: Step) => Promise<void>;
}

export interface Installer {
  /** Where the releases come from, such as "Maven Central". */
  readonly source: string;
  /** The first version that `install` can handle, such as "3.5". Older ones are packaged or started differently. */
  readonly oldestVersion?: string;
  readonly tools: readonly Tool[];
  /** Puts a release with its dependencies into the folder, and returns the path of its main file within that folder. */
  install(installation: Installation): Promise<string>;
}
