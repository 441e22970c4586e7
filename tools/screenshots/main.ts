// Makes everything in the docs that shows Minos at work, from this build: the pictures and the recording in docs/images,
// the reports in docs/samples, and the output in README.
//   npm run screenshots                 all of them
//   npm run screenshots -- payments     only this job
//
// It needs the build, and Chromium on PATH or in MINOS_CHROMIUM. The three real runs also need an idle machine, etcd 3.5.16,
// PostgreSQL, and Docker with the images of examples/compose/payments. Their hunts may take ten minutes together.
// A job fails on an unexpected verdict, a path of this machine, or a file that is too large. The other jobs go on.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import "../../extensions/install.js";
import { pictures } from "./pictures.js";
import { Project, type Files } from "./project.js";
import { etcdSample, readmeSample, paymentsSample, writeSkewSample } from "./samples.js";

type Job = (project: Project) => Files | Promise<Files>;

const jobs = new Map<string, Job>([
  ["readme", readmeSample],
  ["etcd-20418", etcdSample],
  ["payments", paymentsSample],
  ["write-skew", writeSkewSample],
]);
for (const [name, draw] of Object.entries(pictures))
  jobs.set(name, async (project) => ({ [`docs/images/${name}.png`]: await draw(project) }));

/** The files are committed, so each new version stays in the repository's history. */
const limitBytesOf = (path: string): number => (path.startsWith("docs/samples/") ? 700_000 : 300_000);

function write(files: Files): void {
  for (const [path, content] of Object.entries(files)) {
    const bytes = Buffer.byteLength(content);
    if (bytes > limitBytesOf(path))
      throw new Error(`${path} would have ${bytes} bytes, more than ${limitBytesOf(path)}`);
  }

  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
    console.log(`${path}: ${Math.round(Buffer.byteLength(content) / 1000)} kB`);
  }
}

const names = process.argv.length > 2 ? process.argv.slice(2) : [...jobs.keys()];
const chosen = names.map((name) => {
  const job = jobs.get(name);
  if (job === undefined) throw new Error(`there is no job "${name}"; there are ${[...jobs.keys()].join(", ")}`);
  return { name, job };
});

for (const { name, job } of chosen) {
  const project = new Project();
  try {
    write(await job(project));
    project.remove();
  } catch (error) {
    console.error(`${name} has failed. Its files remain in ${project.folder}.\n`, error);
    process.exitCode = 1;
  }
}
