// A queue in memory. A job that a worker has taken returns after half a second, unless the worker acknowledges it.
import { createServer } from "node:http";

const leaseMs = 500;
/** For each job, the time from which a worker may take it. */
const jobs = new Map();

const actions = {
  submit: (id) => void jobs.set(id, 0),
  ack: (id) => void jobs.delete(id),
  take() {
    const id = [...jobs.keys()].find((job) => jobs.get(job) <= Date.now());
    if (id !== undefined) jobs.set(id, Date.now() + leaseMs);
    return id;
  },
};

async function serve(request, response) {
  const { input } = await new Response(request).json().catch(() => ({}));
  const answer = actions[request.url.slice(1)](input);
  response.end(JSON.stringify(answer ?? null));
}

createServer((request, response) => void serve(request, response)).listen(8000);
