// Single sign-on: the authorization code flow of OpenID Connect, with PKCE. The tab keeps the secrets of an attempt, and
// any node exchanges the code.
import { api, send, setToken } from "./client";
import { Token } from "./types";

const ATTEMPT_KEY = `walrus-sign-on ${location.pathname}`;
const EXPIRY_KEY = `walrus-sign-on-expiry ${location.pathname}`;

interface Attempt {
  state: string;
  nonce: string;
  verifier: string;
  route: string;
}

const base64url = (bytes: Uint8Array): string => btoa(String.fromCharCode(...bytes)).replace(/\+/g, "-").replace(/\//g, "_").replace(/=/g, "");
const randomText = (): string => base64url(crypto.getRandomValues(new Uint8Array(32)));

function take(key: string): string | null {
  try {
    const value = sessionStorage.getItem(key);
    sessionStorage.removeItem(key);
    return value;
  } catch {
    return null; // storage is turned off
  }
}

/** Where the provider sends the browser back to, unless that is this page. An attempt works only from there. */
export function otherConsole(url: string): string | null {
  const back = new URL(new URL(url).searchParams.get("redirect_uri") ?? location.href);
  const place = (at: URL | Location) => at.origin + at.pathname.replace(/\/$/, "");
  return place(back) === place(location) ? null : back.href;
}

/** Leaves the page. */
export async function beginSignOn(url: string): Promise<void> {
  const attempt: Attempt = { state: randomText(), nonce: randomText(), verifier: randomText(), route: location.hash.replace(/^#\/login$/, "") };
  sessionStorage.setItem(ATTEMPT_KEY, JSON.stringify(attempt));
  const challenge = base64url(new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(attempt.verifier))));
  location.assign(`${url}&state=${attempt.state}&nonce=${attempt.nonce}&code_challenge=${challenge}&code_challenge_method=S256`);
}

/** Logs in, if the provider has sent the browser here. When it throws, the route is that of the login. */
export async function finishSignOn(): Promise<void> {
  const reply = new URLSearchParams(location.search);
  if (!reply.has("state")) return;
  history.replaceState(null, "", `${location.pathname}#/login`);
  const attempt: Attempt | null = JSON.parse(take(ATTEMPT_KEY) ?? "null");
  if (!attempt || attempt.state !== reply.get("state")) throw new Error("This sign-in has not begun in this tab. Sign in again.");
  if (!reply.has("code")) throw new Error(`The identity provider answers: ${reply.get("error_description") ?? reply.get("error")}`);
  setToken(null);
  const sentMs = Date.now();
  const body = { code: reply.get("code"), code_verifier: attempt.verifier, nonce: attempt.nonce };
  const issued = await send<Token>({ method: "POST", url: api(["login", "oidc"]), body });
  sessionStorage.setItem(EXPIRY_KEY, String(sentMs + issued.expires_in_seconds * 1000));
  setToken(issued.token);
  history.replaceState(null, "", location.pathname + attempt.route);
}

/** Whether this tab's last sign-in has run out. True only once, so that a failure cannot make the browser loop. */
export const takeExpiry = (): boolean => Number(take(EXPIRY_KEY) ?? Infinity) <= Date.now();
