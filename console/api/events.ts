// Server-sent events through fetch, since EventSource cannot send a token.
import { ApiError, request } from "./client";

const RETRY_MS = 1000;

interface Listener {
  event: (name: string, data: string) => void;
  /** Called with nothing once the stream is open again. */
  failure: (error?: ApiError) => void;
}

async function* blocksOf(body: ReadableStream<BufferSource>): AsyncGenerator<string, void, undefined> {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let pending = "";
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const blocks = (pending + chunk.value).split("\n\n");
    pending = blocks.pop() ?? "";
    yield* blocks;
  }
}

function fieldOf(block: string, name: string): string {
  return block.split("\n").filter((line) => line.startsWith(`${name}:`)).map((line) => line.slice(name.length + 1).trimStart()).join("\n");
}

/** Until `signal` aborts or the node refuses. After a break it resumes behind the last event. */
export async function listen(url: string, signal: AbortSignal, listener: Listener): Promise<void> {
  const headers: Record<string, string> = { Accept: "text/event-stream" };
  while (!signal.aborted) {
    try {
      const { body } = await request(url, { signal, headers });
      listener.failure();
      for await (const block of body ? blocksOf(body) : []) {
        const [id, data] = [fieldOf(block, "id"), fieldOf(block, "data")];
        if (id) headers["Last-Event-ID"] = id;
        if (data) listener.event(fieldOf(block, "event"), data);
      }
    } catch (thrown) {
      if (signal.aborted) return;
      const error = thrown instanceof ApiError ? thrown : new ApiError("The connection to the node broke off.", 0);
      listener.failure(error);
      if (error.status >= 400 && error.status < 500) return;
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
}
