// Sends each job of the queue to the provider, and repeats each request until it succeeds.
// With ACK=early, it acknowledges a job before it does the work. Only a kill between those two steps loses the job.
import { setTimeout as elapse } from "node:timers/promises";

const { ACK, MINOS_SERVICE_URL } = process.env;

async function post(url, input) {
  const request = { method: "POST", body: JSON.stringify({ input }), headers: { "Idempotency-Key": `job-${input}` } };
  for (;;) {
    try {
      const response = await fetch(url, { ...request, signal: AbortSignal.timeout(1_000) });
      if (response.ok) return await response.json();
    } catch (error) {
      console.log(`A request for the job ${input} has failed: ${error.message}`);
    }
    await elapse(50);
  }
}

for (;;) {
  const id = await post("http://queue:8000/take", null);
  if (id === null) {
    await elapse(20);
    continue;
  }

  if (ACK === "early") await post("http://queue:8000/ack", id);
  await post(`${MINOS_SERVICE_URL}/jobs`, id);
  if (ACK === "late") await post("http://queue:8000/ack", id);
}
