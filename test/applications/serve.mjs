// The HTTP server of the applications in JavaScript. POST /NAME calls the function NAME with the body.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";

export function serve(functions) {
  const answer = async (request, response) => {
    try {
      const output = await functions[request.url.slice(1)](await json(request));
      response.end(JSON.stringify(output ?? null));
    } catch (error) {
      console.error(`${request.url}: ${error.message}`);
      response.writeHead(500).end();
    }
  };
  createServer((request, response) => void answer(request, response)).listen(8000);
}
