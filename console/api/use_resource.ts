// Keeps the answer of a GET up to date while its page is visible.
import { useEffect, useState } from "react";
import { ApiError, get } from "./client";

export interface Resource<T> {
  /** The last answer. It stays while the next one loads, and while the node fails. */
  data?: T;
  error?: ApiError;
  /** When `data` came. */
  loadedMs?: number;
  /** When `error` came. */
  failedMs?: number;
  /** Whether the answer or error is for the present URL. */
  isCurrent: boolean;
}

export const POLL_MS = 5000;
const RETRY_MS = 3000;
const TIMEOUT_MS = 15_000;

/** `everyMs` 0: only until the node has answered, and after each change that the user makes. */
export function useResource<T>(url: string | null, everyMs = POLL_MS): Resource<T> {
  const [state, setState] = useState<Omit<Resource<T>, "isCurrent"> & { url?: string }>({});
  useEffect(() => {
    if (url === null) return undefined;
    let running: AbortController | undefined;
    let timer: number | undefined;
    let pauseMs = everyMs;
    const stop = () => {
      clearTimeout(timer);
      running?.abort();
      running = undefined;
    };
    const load = async () => {
      stop();
      pauseMs = everyMs;
      const own = (running = new AbortController());
      timer = setTimeout(() => own.abort(), TIMEOUT_MS);
      try {
        const data = await get<T>(url, own.signal);
        if (running === own) setState({ url, data, loadedMs: Date.now() });
      } catch (thrown) {
        const error = thrown instanceof ApiError ? thrown : new ApiError("The node's answer broke off.", 0);
        const isRefused = error.status >= 400 && error.status < 500;
        if (running !== own) return;
        if (!isRefused) pauseMs = RETRY_MS;
        const failedMs = Date.now();
        setState((old) => ({ ...(isRefused || old.url !== url ? {} : old), url, error, failedMs }));
      }
      if (running !== own) return;
      clearTimeout(timer);
      if (pauseMs > 0) timer = setTimeout(poll, pauseMs);
    };
    const poll = () => void (pauseMs > 0 && !document.hidden && load());
    void load();
    window.addEventListener("walrus-refresh", load);
    document.addEventListener("visibilitychange", poll);
    return () => {
      stop();
      window.removeEventListener("walrus-refresh", load);
      document.removeEventListener("visibilitychange", poll);
    };
  }, [url, everyMs]);
  return url === null ? { isCurrent: true } : { ...state, isCurrent: state.url === url };
}
