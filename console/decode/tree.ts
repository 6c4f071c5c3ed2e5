// What every decoder makes of a value. Numbers stay text, so that no digit is lost. Pure.

export interface Member {
  /** As JSON text. An array's members have none. */
  name?: string;
  value: Tree;
}

export type Tree = { kind: "string" | "literal"; text: string } | { kind: "object" | "array"; members: Member[] };

export const literal = (value: string | number | bigint | boolean | null): Tree => ({ kind: "literal", text: String(value) });
export const string = (value: string): Tree => ({ kind: "string", text: JSON.stringify(value) });
/** With the fewest digits that give the same 32 bits. */
export const float = (value: number): Tree =>
  literal([6, 7, 8, 9].map((digits) => Number(value.toPrecision(digits))).find((short) => Math.fround(short) === value) ?? value);

const MAX_DEPTH = 64;
const MAX_NODES = 200_000;

/** Bounds the work for one value, whatever its bytes and its schema say. */
export class Budget {
  private nodes = 0;

  spend(depth: number): void {
    if (depth > MAX_DEPTH) throw new Error("it is nested too deeply");
    if (++this.nodes > MAX_NODES) throw new Error("it has too many members");
  }
}

/** One line of JSON, which stops soon after `max` characters. */
export function lineOf(tree: Tree, max: number): string {
  if ("text" in tree) return tree.text.slice(0, max);
  let line = "";
  for (const { name, value } of tree.members) {
    if (line.length >= max) break;
    line += (line && ",") + (name === undefined ? "" : name.slice(0, max) + ":") + lineOf(value, max - line.length);
  }
  return tree.kind === "object" ? `{${line}}` : `[${line}]`;
}
