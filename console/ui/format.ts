// Numbers, durations and times as text. Pure.

/** A number of three digits and its unit. */
export type Measure = [digits: string, unit: string];

export const whole = (value: number): string => value.toLocaleString("en-US");
export const counted = (count: number, noun: string): string => `${whole(count)} ${noun}${count === 1 ? "" : "s"}`;
const threeDigits = (value: number): string => String(value >= 100 ? Math.round(value) : Number(value.toPrecision(value < 0.1 ? 1 : 3)));

function scaled(value: number, units: string[]): Measure {
  let index = 0;
  for (; value >= 999.5 && index + 1 < units.length; index++) value /= 1000;
  return [threeDigits(value), units[index]];
}

export const count = (value: number): Measure => scaled(value, ["", "k", "M", "G", "T"]);
export const rate = (value: number): Measure => scaled(value, ["/s", "k/s", "M/s", "G/s"]);
export const bytes = (value: number): Measure => scaled(value, ["B", "kB", "MB", "GB", "TB", "PB"]);
export const byteRate = (value: number): Measure => scaled(value, ["B/s", "kB/s", "MB/s", "GB/s"]);
export const milliseconds = (value: number): Measure => scaled(value, ["ms", "s"]);

export function seconds(value: number): Measure {
  if (value < 120) return [threeDigits(Math.round(value * 10) / 10), "s"];
  if (value < 7200) return [threeDigits(Math.round(value / 6) / 10), "min"];
  return value < 172800 ? [threeDigits(value / 3600), "h"] : [threeDigits(value / 86400), "d"];
}

export const plain = (measure: Measure): string => measure.join(measure[1].startsWith("/") ? "" : " ").trim();
const padded = (value: number, width = 2): string => String(value).padStart(width, "0");

/** In the browser's time zone. */
export function clock(ms: number): string {
  const date = new Date(ms);
  return `${padded(date.getHours())}:${padded(date.getMinutes())}:${padded(date.getSeconds())}`;
}

/** Of the browser at that moment, as walrus-cli reads it: "Z" or "+01:00". */
export function zone(ms: number): string {
  const east = -new Date(ms).getTimezoneOffset();
  return east === 0 ? "Z" : `${east < 0 ? "-" : "+"}${padded(Math.floor(Math.abs(east) / 60))}:${padded(Math.floor(Math.abs(east) % 60))}`;
}

/** With its zone, so that a copy means the same moment. A writer can give a record any timestamp, also one that is no date. */
export function dateTime(ms: number, hasFraction = true): string {
  const date = new Date(ms);
  if (Number.isNaN(date.getTime())) return String(ms);
  const fraction = hasFraction ? `.${padded(date.getMilliseconds(), 3)}` : "";
  return `${date.getFullYear()}-${padded(date.getMonth() + 1)}-${padded(date.getDate())} ${clock(ms)}${fraction}${zone(ms)}`;
}

/** One word for a POSIX shell. */
export const quoted = (word: string): string => (/^[\w.,:@%+=/-]+$/.test(word) ? word : `'${word.replace(/'/g, "'\\''")}'`);
