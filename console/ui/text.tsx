// The small parts that pages are made of.
import { ReactNode, useState } from "react";
import type { Measure } from "./format";

const INVISIBLE = /([\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}])/u;
const NAMED: Record<string, string> = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };
const MAX_MARKED_ESCAPES = 200;
const escapeOf = (character: string): string => NAMED[character] ?? `\\u{${character.codePointAt(0)?.toString(16)}}`;

/** What a user wrote. Control and direction characters are shown escaped, so that they cannot disguise it. */
export function UserText({ text, lines = false }: { text: string; lines?: boolean }) {
  const parts = text.split(INVISIBLE);
  const isPlain = (part: string, index: number) => index % 2 === 0 || (lines && (part === "\n" || part === "\t"));
  const shown = parts.length <= 2 * MAX_MARKED_ESCAPES
    ? parts.map((part, index) => (isPlain(part, index) ? part : <span key={index} className="escape">{escapeOf(part)}</span>))
    : parts.map((part, index) => (isPlain(part, index) ? part : escapeOf(part))).join("");
  return <bdi className="mono">{shown}</bdi>;
}

export const Absent = ({ children }: { children: ReactNode }) => <span className="absent">{children}</span>;

export function Amount({ value, as }: { value: number | null | undefined; as: (value: number) => Measure }) {
  if (value === null || value === undefined) return <span className="muted">–</span>;
  const [digits, unit] = as(value);
  return <span className={value === 0 ? "muted" : undefined}>{digits}{unit && <span className="unit"> {unit}</span>}</span>;
}

export type Tone = "good" | "warning" | "bad" | "muted";
const SHAPES: Record<Tone, string> = {
  good: "M5 .5a4.5 4.5 0 1 0 0 9a4.5 4.5 0 1 0 0-9",
  muted: "M5 2a3 3 0 1 0 0 6a3 3 0 1 0 0-6",
  warning: "M5 0l5 9.5H0z",
  bad: "M.5.5h9v9h-9z",
};

/** A state has a word and a shape, not only a colour. */
export function State({ tone, children }: { tone: Tone; children: ReactNode }) {
  return <span className={`state ${tone}`}><svg viewBox="0 0 10 10" aria-hidden="true"><path d={SHAPES[tone]} /></svg>{children}</span>;
}

export function Facts({ facts }: { facts: Record<string, ReactNode> }) {
  const given = Object.entries(facts).filter(([, value]) => value !== undefined);
  return <dl className="facts">{given.map(([name, value]) => <div key={name}><dt>{name}</dt><dd>{value}</dd></div>)}</dl>;
}

export function Failure({ error }: { error: Error | undefined }) {
  return error ? <p className="problem" role="alert">{error.message}</p> : null;
}

/** Absent where the browser offers no clipboard: without TLS, except on loopback. */
export function Copy({ text, label = "Copy", className }: { text: string; label?: string; className?: string }) {
  const [copied, setCopied] = useState<string>();
  if (!navigator.clipboard) return null;
  const copy = () => navigator.clipboard.writeText(text).then(() => setCopied(text), () => setCopied(undefined));
  return <button type="button" className={className} onClick={copy}>{copied === text ? "Copied" : label}</button>;
}

export function Command({ line }: { line: string }) {
  return <div className="command"><pre><UserText text={line} lines /></pre><Copy text={line} className="plain" /></div>;
}

export function Choice<T extends string>(props: { label: string; options: Record<T, string>; value: T; choose: (value: T) => void }) {
  return (
    <span className="choice" role="group" aria-label={props.label}>
      {(Object.keys(props.options) as T[]).map((option) => (
        <button key={option} type="button" aria-pressed={option === props.value} onClick={() => props.choose(option)}>
          {props.options[option]}
        </button>
      ))}
    </span>
  );
}
