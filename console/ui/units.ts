// Durations and sizes as people type them: "7d", "1.5 h", "10 GB". Pure.
import { bytes, plain, seconds } from "./format";

interface Units {
  /** The usual ones first, and of those the greatest first. */
  factors: [name: string, factor: bigint][];
  example: string;
  describe: (amount: number) => string;
}

const TIME: Units = {
  factors: [["d", 86_400_000n], ["h", 3_600_000n], ["min", 60_000n], ["s", 1000n], ["ms", 1n], ["w", 604_800_000n], ["week", 604_800_000n],
    ["day", 86_400_000n], ["hour", 3_600_000n], ["minute", 60_000n], ["m", 60_000n], ["second", 1000n], ["sec", 1000n]],
  example: "7d, 12h, 30min or 10s",
  describe: (ms) => (ms < 1000 ? `${ms} ms` : plain(seconds(ms / 1000))),
};
const SIZE: Units = {
  factors: [["TB", 10n ** 12n], ["TiB", 2n ** 40n], ["GB", 10n ** 9n], ["GiB", 2n ** 30n], ["MB", 10n ** 6n], ["MiB", 2n ** 20n],
    ["kB", 1000n], ["KiB", 1024n], ["B", 1n], ["byte", 1n], ["T", 2n ** 40n], ["G", 2n ** 30n], ["M", 2n ** 20n], ["K", 1024n]],
  example: "10 GB, 500 MB or 1 GiB",
  describe: (amount) => plain(bytes(amount)),
};

/** By the name of an option or config. */
const unitsOf = (name: string): Units | undefined =>
  (/[._]ms$/.test(name) ? TIME : /[._](bytes|bytes[._]per[._]second|byte_rate)$/.test(name) ? SIZE : undefined);

/** The value in milliseconds or bytes, or why the text is none. Other settings are only trimmed. */
export function parseSetting(name: string, typed: string): { value: string; error?: string } {
  const text = typed.trim();
  const units = unitsOf(name);
  if (!units || /^(-?\d+)?$/.test(text)) return { value: text };
  const [, digits, decimals = "", word = ""] = /^(\d+)(?:\.(\d+))?\s*([a-z]+)$/i.exec(units === SIZE ? text.replace(/\/s$/, "") : text) ?? [];
  if (units === TIME && word === "M") return { value: text, error: "M may mean minutes or months. Write min, or d for days" };
  const unit = units.factors.find(([one]) => one.toLowerCase() === word.toLowerCase() || (one.length > 2 && `${one}s` === word.toLowerCase()));
  if (!unit) return { value: text, error: `Write one number without commas, and a unit, as in ${units.example}` };
  const scaled = BigInt(digits + decimals) * unit[1];
  const value = scaled / 10n ** BigInt(decimals.length);
  return value === 0n && scaled > 0n ? { value: text, error: "This is too small" } : { value: String(value) };
}

/** In the greatest unit that loses nothing, which parseSetting() reads back. */
export function withUnit(name: string, value: string): string {
  const unit = /^[1-9]\d{3,}$/.test(value) && unitsOf(name)?.factors.find(([, factor]) => BigInt(value) % factor === 0n);
  return unit && unit[1] > 1n ? `${BigInt(value) / unit[1]} ${unit[0]}` : value;
}

/** Of a size or time; otherwise empty. */
export function meaningOf(name: string, value: string): string {
  const units = unitsOf(name);
  if (!units || !/^-?\d+$/.test(value) || name.startsWith("local.") && value === "-2") return "";
  const amount = Number(value);
  const isOption = name.includes("_");
  return amount < 0 || amount > Number.MAX_SAFE_INTEGER || (amount === 0 && isOption) ? "no limit" : units.describe(amount);
}
