// Lets `minos init` write a client, and fills in its TODOs with calls of a small driver, as a user would.
import { execFileSync } from "node:child_process";
import { rmSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { LanguageName } from "../../docker/compose/commands/init-questions.js";
import { projectOf, type Project } from "./project.js";

interface Language {
  readonly source: string;
  readonly command: string;
  /** The line that imports the driver. */
  readonly head: string;
  /** The code for each TODO, by the name of its function. */
  readonly bodies: Readonly<Record<string, string>>;
}

const languages: Readonly<Record<LanguageName, Language>> = {
  python: {
    source: "minos_client.py",
    command: "python3 -BS minos_client.py",
    head: "from driver import ask, campaign\n",
    bodies: {
      connect: "return server",
      get: 'return ask(db, "get", key, None)',
      put: 'ask(db, "put", key, text)',
      book: 'return ask(connection, "book", key, seat)',
      submit: 'ask(server, "submit", key, id)',
      Candidate: "campaign(server, key, self.elected, self.deposed)",
    },
  },
  javascript: {
    source: "minos-client.mjs",
    command: "node minos-client.mjs",
    head: 'import { ask, campaign } from "./driver.mjs";\n',
    bodies: {
      connect: "return _server;",
      get: 'return ask(_db, "get", _key, null);',
      put: 'await ask(_db, "put", _key, _text);',
      book: 'return ask(_connection, "book", _key, _seat);',
      submit: 'await ask(_server, "submit", _key, _id);',
      compete: "campaign(_server, _key, _candidate);",
    },
  },
  go: {
    source: "minos-client/main.go",
    command: "minos-client/client",
    head: "",
    bodies: {
      connect: "connected = server",
      get: 'return ask[[]byte](connected, "get", key, nil)',
      put: 'if _, err := ask[any](connected, "put", key, value); err != nil { return err }',
      book: 'return ask[bool](connected, "book", key, input)',
      submit: 'if _, err := ask[any](server, "submit", key, id); err != nil { return err }',
      compete: "campaign(server, key, self.elected, self.deposed)",
    },
  },
};

/** Matches the statement that stands for a TODO, and captures the name of its function. */
const openTodo = /(?:sys\.exit\("fill in |fillIn\(")(\w+).*/g;

/** Returns a project with the finished client, and the command that starts that client. */
export async function filledIn(subject: string, language: LanguageName): Promise<{ project: Project; client: string }> {
  const project = projectOf("local");
  const { folder } = project;
  const { source, command, head, bodies } = languages[language];

  // The client is hunted on a local node, so the compose file need only exist, and no later command may get it.
  writeFileSync(join(folder, "compose.yaml"), "services: { app: { image: absent } }\n");
  await project.minos(["init", "--test", subject, "--language", language], { DOCKER_HOST: "unix:///nowhere" });
  rmSync(join(folder, "minos.yaml"));

  const template = readFileSync(join(folder, source), "utf8");
  writeFileSync(
    join(folder, source),
    head + template.replaceAll(openTodo, (todo, name: string) => bodies[name] ?? todo),
  );
  cpSync(join("test/verdicts/programs/drivers", language), folder, { recursive: true });

  if (language === "go") execFileSync("go", ["-C", "minos-client", "build", "-o", "client", "."], { cwd: folder });
  return { project, client: command };
}
