// The newest records of a topic while they are written.
import { useEffect, useEffectEvent, useState } from "react";
import { listen } from "../../api/events";
import type { LogRecord, RecordPage } from "../../api/types";
import { PAGE_ROWS } from "../../ui/table";

const RENDER_MS = 250;
/** A busy topic is sampled, so that watching it costs the node little: a tail that brings more starts again at the end. */
const MAX_RECORDS_PER_RENDER = 5 * PAGE_ROWS;
const REST_MS = 1000;

export interface Tail {
  /** The newest first. */
  records?: LogRecord[];
  error?: Error;
  hasSkipped?: boolean;
}

/** `isPaused`: while it returns true, what is shown does not change. */
export function useTail(url: string | null, isPaused: () => boolean): Tail {
  const [shown, setShown] = useState<Tail>({});
  const isPausedNow = useEffectEvent(isPaused);
  useEffect(() => {
    if (url === null) return undefined;
    let tail: Tail = {};
    let sinceRender = 0;
    let running: AbortController;
    let rest: number | undefined;
    const start = () => {
      let records: LogRecord[] = [];
      running = new AbortController();
      void listen(url, running.signal, {
        failure: (error) => (tail = { ...tail, error, records: tail.records ?? [] }),
        event: (name, data) => {
          if (name !== "records") return;
          const page: RecordPage = JSON.parse(data);
          records = [...page.records.reverse(), ...records].slice(0, PAGE_ROWS);
          sinceRender += page.scanned;
          tail = { records, hasSkipped: tail.hasSkipped };
          if (sinceRender <= MAX_RECORDS_PER_RENDER || page.records.length < page.scanned || running.signal.aborted) return;
          tail.hasSkipped = true;
          running.abort();
          rest = setTimeout(start, REST_MS);
        },
      });
    };
    start();
    const render = setInterval(() => {
      sinceRender = 0;
      const holds = isPausedNow();
      setShown((old) => (old.records?.length && old.error === tail.error && holds ? old : tail));
    }, RENDER_MS);
    return () => {
      running.abort();
      clearTimeout(rest);
      clearInterval(render);
      setShown({});
    };
  }, [url]);
  return shown;
}
