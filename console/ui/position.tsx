// Positions in a topic as people type them. A time is read in the browser's zone, in which times are shown.
import { useMemo } from "react";
import { dateTime, zone } from "./format";
import { parseSetting } from "./units";

export const POSITIONS = "offset, earliest, latest or a time such as 21:00 or -1h";

const DATE_AND_TIME = /^@?(\d{4}-\d\d-\d\d)(?:[T ]+(\d\d?)(:\d\d(?::\d\d(?:\.\d+)?)?))?$/i;
/** 0:12 is an offset in partition 0. */
const TIME_OF_DAY = /^@?([1-9]|[01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?$/;

/** Gives a time its date and zone. A time of day is the latest that has passed. The node judges all other text. */
export function absolutePosition(typed: string, nowMs = Date.now()): string {
  const text = typed.trim();
  const [, date, hour = "0", rest = ":00"] = DATE_AND_TIME.exec(text) ?? [];
  const time = hour.padStart(2, "0") + rest;
  const ms = date ? new Date(`${date}T${time}`).getTime() : NaN;
  if (!Number.isNaN(ms)) return `${date} ${time}${zone(ms)}`;
  const [, hours, minutes, seconds = "0"] = TIME_OF_DAY.exec(text) ?? [];
  if (hours) {
    const on = (day: Date) => day.setHours(Number(hours), Number(minutes), Number(seconds), 0);
    const day = new Date(nowMs);
    if (on(day) > nowMs) day.setDate(day.getDate() - 1);
    return dateTime(on(day), false);
  }
  const ago = /^-\d.*[a-z]$/i.test(text) && parseSetting("ago.ms", text.slice(1));
  return ago && !ago.error ? dateTime(nowMs - Number(ago.value)) : text;
}

/** For a dialog: the position, which stays while time passes, and a line that shows it if it is not what was typed. */
export function usePosition(typed: string) {
  const position = useMemo(() => absolutePosition(typed), [typed]);
  return [position, position !== typed.trim() && <span>{position}</span>] as const;
}
