// Single messages as frames. The client and the node append theirs to a buffer that they keep.
import type { ClientRequest, ClientResponse } from "../../core/interface.js";
import { ByteWriter } from "../bytes.js";
import { writeRequest, writeResponse } from "../client-codec.js";

export function encodeRequest(request: ClientRequest): Buffer {
  const writer = new ByteWriter(256);
  writeRequest(writer, request);
  return writer.view();
}

export function encodeResponse(response: ClientResponse): Buffer {
  const writer = new ByteWriter(256);
  writeResponse(writer, response);
  return writer.view();
}
