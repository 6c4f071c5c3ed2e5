// Requests to the node that served the page.
import { Query, queryString } from "../ui/route";

/** A token is valid for one cluster, and a proxy may serve several below one origin. */
const TOKEN_KEY = `walrus-token ${location.pathname}`;
const TIMEOUT_MS = 60_000;

export interface Call {
  method: "POST" | "PUT" | "PATCH" | "DELETE";
  url: string;
  /** Text or a file has a line of JSON for each record. Another object holds parameters. */
  body?: string | File | object;
}

export class ApiError extends Error {
  /** `status` is 0 when the node did not answer. */
  constructor(message: string, readonly status: number) {
    super(message);
  }
}

/** URL parsers remove the segments `.` and `..`, so the node drops one leading `~`. */
const segment = (name: string | number): string => encodeURIComponent(/^(\.\.?$|~)/.test(String(name)) ? `~${name}` : name);

export const api = (path: (string | number)[], query: Query = {}): string => `v1/${path.map(segment).join("/")}${queryString(query)}`;
const isRecords = (body: Call["body"]): body is string | File => typeof body === "string" || body instanceof File;
export const contentType = (body: Call["body"]): string => (isRecords(body) ? "application/x-ndjson" : "application/json");

let token: string | null = null;
try {
  token = localStorage.getItem(TOKEN_KEY);
} catch {
  // Storage is turned off: a login lasts until the page is left.
}

export const hasToken = (): boolean => token !== null;

export function setToken(value: string | null): void {
  token = value;
  try {
    if (value === null) localStorage.removeItem(TOKEN_KEY);
    else localStorage.setItem(TOKEN_KEY, value);
  } catch {
    // As above.
  }
  refresh();
}

/** Makes everything that is shown load again. */
export function refresh(): void {
  window.dispatchEvent(new Event("walrus-refresh"));
}

/** A refusal names the operation and resource of the missing ACL, except for the cluster. */
function withMissingAcl(detail: string): string {
  if (detail.endsWith("has no right to see the cluster")) return `${detail}. That needs the ACL Describe on the cluster.`;
  if (!detail.endsWith("has no right to administer the cluster")) return detail;
  return `${detail}. That needs the ACL Alter on the cluster; defaults and quotas need AlterConfigs, or DescribeConfigs to see them.`;
}

async function errorOf(response: Response): Promise<ApiError> {
  const problem: { detail?: string; outcome?: string } = await response.json().catch(() => ({}));
  const detail = withMissingAcl(problem.detail ?? `${response.status} ${response.statusText}`);
  const isUnknown = problem.outcome === "unknown";
  return new ApiError(isUnknown ? `${detail}. The outcome is unknown: look before you try again.` : detail, response.status);
}

/** Throws an ApiError unless the node answers with success. */
export async function request(url: string, init: Omit<RequestInit, "headers"> & { headers?: Record<string, string> } = {}): Promise<Response> {
  const sent = token;
  const headers = { ...init.headers, "X-Requested-With": "console", ...(sent === null ? {} : { Authorization: `Bearer ${sent}` }) };
  const response = await fetch(url, { ...init, headers, cache: "no-store" }).catch(() => {
    throw new ApiError(init.method ? "The node did not answer. The outcome is unknown: look before you try again." : "The node does not answer.", 0);
  });
  if (response.status === 401 && sent !== null && sent === token) setToken(null);
  if (!response.ok) throw await errorOf(response);
  return response;
}

export async function get<T>(url: string, signal?: AbortSignal): Promise<T> {
  return (await request(url, { signal })).json();
}

export async function send<T>({ method, url, body }: Call): Promise<T> {
  const limit = new AbortController();
  const timer = setTimeout(() => limit.abort(), TIMEOUT_MS);
  try {
    const response = await request(url, {
      method,
      signal: limit.signal,
      headers: body === undefined ? {} : { "Content-Type": contentType(body) },
      body: isRecords(body) ? body : JSON.stringify(body),
    });
    if (response.status === 207) throw new ApiError(`Only a part was done: ${await response.text()}`, 207);
    return JSON.parse((await response.text()) || "null");
  } finally {
    clearTimeout(timer);
  }
}
