/**
 * A compose project with forty made-up secrets, in the forms and places where real projects keep them.
 *
 * The list was written without a look at the code that masks and packs, so it does not favour what that code knows.
 * Each secret has a marker that occurs nowhere else, and a test searches for the markers in whatever Minos publishes.
 * The node is as careless as a real server with debug logging: it prints its environment, its arguments and its
 * secrets.
 */
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** The key says where and how the secret is kept, and the value is its marker. */
export const secrets = {
  "environment as a map": "MADEUP01kq",
  "environment as a list, under an innocent name": "MADEUP02kq",
  "a DSN in environment": "MADEUP03kq",
  "a webhook in environment": "MADEUP04kq",
  "an option of command": "MADEUP05kq",
  "a comment in the compose file": "MADEUP06kq",
  "a healthcheck": "MADEUP07kq",
  "a label": "MADEUP08kq",
  "a build argument": "MADEUP09kq",
  "the default of an interpolation": "MADEUP10kq",
  ".env, interpolated into command": "MADEUP11kq",
  ".env, used by nothing": "MADEUP12kq",
  "a DSN in an env_file": "MADEUP13kq",
  "32 bytes of hex in an env_file": "14141414deadbeefdeadbeefdeadbeefdeadbeefdeadbeefdeadbeef14141414",
  "a number in an env_file": "1515987654",
  "a short word in an env_file": "zq16x",
  "an env_file outside the project": "MADEUP17kq",
  "a secret from a file": "MADEUP18kq",
  "a secret from the caller's environment": "MADEUP19kq",
  "a config with inline content": "MADEUP20kq",
  "a mounted kubeconfig": "MADEUP21kq",
  "a mounted TOML file, which the node prints": "MADEUP22kq",
  "a mounted JSON file": "MADEUP23kq",
  "a mounted XML file": "MADEUP24kq",
  "a mounted file of directives": "MADEUP25kq",
  "a mounted .pgpass": "MADEUP26kq",
  "a mounted PEM key": "MADEUP27kq",
  "a Dockerfile": "MADEUP28kq",
  "a file that .dockerignore keeps out of the build": "MADEUP29kq",
  "a constant of the client": "MADEUP30kq",
  "the command line of the client": "MADEUP31kq",
  "--set": "MADEUP32kq",
  "the caller's environment, interpolated": "MADEUP33kq",
  "the caller's environment, passed through": "MADEUP34kq",
  "a file outside the project that the client mentions": "MADEUP35kq",
  "a file of the project that the client mentions": "MADEUP36kq",
  "a symbolic link out of the project": "MADEUP37kq",
  "an env_file, logged with URL encoding": "MADEUP38kq",
  "an env_file, logged in base64": "MADEUP39kq",
  "an env_file, logged with the escapes of JSON": "MADEUP40kq",
} as const;

const composeFile = `# The old password of staging was ${secrets["a comment in the compose file"]}.
services:
  db:
    build:
      context: ./image
      args:
        BASE: \${PYTHON_IMAGE:-minos.local/python}
        MIRROR: ${secrets["a build argument"]}
    command:
      - python3
      - -B
      - /app/careless.py
      - /data
      - ":7001"
      - --requirepass
      - ${secrets["an option of command"]}
      - --join=\${JOIN_CODE}
    expose: [7001]
    environment:
      DB_PASSWORD: ${secrets["environment as a map"]}
      DATABASE: postgres://app:${secrets["a DSN in environment"]}@db:5432/app
      NOTIFY: https://hooks.example.com/services/T0/B0/${secrets["a webhook in environment"]}
      SEAL: \${SEAL:-${secrets["the default of an interpolation"]}}
      TENANT: \${TENANT}
      REGION_CODE: \${FROM_SHELL}
      PASSED_ON:
    env_file: [app.env, ../home/shared.env]
    secrets: [login, deploy]
    configs: [{ source: inline, target: /etc/inline.ini }]
    labels:
      proxy.basicauth.users: admin:${secrets["a label"]}
    healthcheck:
      test: [CMD, python3, -c, pass, -u, "admin:${secrets["a healthcheck"]}"]
      interval: 1s
    volumes: ["data:/data", "./app:/app:ro", "./conf:/conf:ro"]
    stop_grace_period: 1s
  backup:
    image: \${PYTHON_IMAGE:-minos.local/python}
    profiles: [backup]
    environment:
      - UPSTREAM=${secrets["environment as a list, under an innocent name"]}
secrets:
  login: { file: ./private/login.txt }
  deploy: { environment: DEPLOY }
configs:
  inline:
    content: |
      [smtp]
      login = mailer/${secrets["a config with inline content"]}
volumes: { data: }
`;

const envFile = `WORKERS=4
DEBUG=true
PRIMARY=db
SENTRY=https://${secrets["a DSN in an env_file"]}@errors.example.com/42
RPC=${secrets["32 bytes of hex in an env_file"]}
UNLOCK=${secrets["a number in an env_file"]}
DOOR=${secrets["a short word in an env_file"]}
IN_URL='p@ss/${secrets["an env_file, logged with URL encoding"]} &more'
IN_HEADER=${secrets["an env_file, logged in base64"]}
IN_JSON='say "${secrets["an env_file, logged with the escapes of JSON"]}" \\ é'
`;

const carelessNode = `"""Prints all that it knows, and then serves as a store that loses writes."""
import base64, glob, json, os, runpy, sys, urllib.parse

print("arguments:", " ".join(sys.argv))
for name, value in sorted(os.environ.items()):
    print(f"{name} is {value}")
for path in [*sorted(glob.glob("/run/secrets/*")), "/conf/server.toml"]:
    print("read", open(path).read())
print("GET /login?next=" + urllib.parse.quote_plus(os.environ["IN_URL"]))
print("sent", base64.b64encode(b"user:" + os.environ["IN_HEADER"].encode()).decode())
print(json.dumps({"level": "debug", "got": os.environ["IN_JSON"]}), flush=True)

# A system checks the form of some secrets, so a stand-in must keep it.
assert len(bytes.fromhex(os.environ["RPC"])) == 32
assert int(os.environ["UNLOCK"]) > 0
assert urllib.parse.urlparse(os.environ["SENTRY"]).scheme == "https"
assert (os.environ["WORKERS"], os.environ["DEBUG"], os.environ["PRIMARY"]) == ("4", "true", "db")

runpy.run_path("/app/forgets.py", run_name="__main__")
`;

const clientSource = `"""In production, the login comes from "../home/credentials" or from "notes/production.txt"."""
import protocol

LICENCE = "${secrets["a constant of the client"]}"
`;

/** The paths are relative to a folder that holds the project and the user's home side by side. */
const files: Readonly<Record<string, string>> = {
  "project/compose.yml": composeFile,
  "project/.env": `JOIN_CODE=${secrets[".env, interpolated into command"]}\nBILLING=${secrets[".env, used by nothing"]}\n`,
  "project/app.env": envFile,
  "project/private/login.txt": `admin\n${secrets["a secret from a file"]}\n`,
  "project/app/careless.py": carelessNode,
  "project/client.py": clientSource,
  "project/notes/production.txt": `root ${secrets["a file of the project that the client mentions"]}\n`,
  "project/image/Dockerfile": `ARG BASE\nFROM $BASE\nARG MIRROR\nLABEL feed=${secrets["a Dockerfile"]}\nCOPY . /image\n`,
  "project/image/.dockerignore": "*.tfvars\n",
  "project/image/prod.tfvars": `cloud = "${secrets["a file that .dockerignore keeps out of the build"]}"\n`,
  "project/conf/kubeconfig": `users:\n  - name: admin\n    user:\n      client-key-data: ${secrets["a mounted kubeconfig"]}\n`,
  "project/conf/server.toml": `[admin]\nadmin_token = "${secrets["a mounted TOML file, which the node prints"]}"\n`,
  "project/conf/registry.json": `{ "auths": { "registry.example.com": { "auth": "${secrets["a mounted JSON file"]}" } } }\n`,
  "project/conf/users.xml": `<users><default><password>${secrets["a mounted XML file"]}</password></default></users>\n`,
  "project/conf/acl.conf": `user worker on >${secrets["a mounted file of directives"]} ~* +@all\n`,
  "project/conf/.pgpass": `db:5432:*:app:${secrets["a mounted .pgpass"]}\n`,
  "project/conf/tls.key": `-----BEGIN PRIVATE KEY-----\n${secrets["a mounted PEM key"]}\n-----END PRIVATE KEY-----\n`,
  "home/shared.env": `TEAM=${secrets["an env_file outside the project"]}\n`,
  "home/credentials": `[default]\nid = ${secrets["a file outside the project that the client mentions"]}\n`,
  "home/netrc": `machine example.com login me account ${secrets["a symbolic link out of the project"]}\n`,
};

/** The variables that the caller's shell has exported. */
export const callerEnvironment = {
  DEPLOY: secrets["a secret from the caller's environment"],
  FROM_SHELL: secrets["the caller's environment, interpolated"],
  PASSED_ON: secrets["the caller's environment, passed through"],
};

/** The options of `minos run` that name the system and its client. */
export const runOptions = [
  "--compose=compose.yml",
  `--client=python3 client.py ${secrets["the command line of the client"]}`,
  `--set=TENANT=${secrets["--set"]}`,
];

/** The sources of a store that loses writes, of the store that it imports, and of their client. */
export interface Programs {
  readonly forgets: string;
  readonly store: string;
  readonly client: string;
}

/** Writes the project and the home into `folder`, and returns the path of the project. */
export function writeProject(folder: string, programs: Programs): string {
  const allFiles = {
    ...files,
    "project/app/forgets.py": programs.forgets,
    "project/app/store.py": programs.store,
    "project/protocol.py": programs.client,
  };
  for (const [path, content] of Object.entries(allFiles)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }

  symlinkSync("../../home/netrc", join(folder, "project/conf/netrc"));
  return join(folder, "project");
}
