// Parses JSON without changing it: JSON.parse rounds long integers, reorders members and drops repeated ones. Pure.
import { Budget, literal, Member, Tree } from "./tree";

const LITERAL = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y;

const ESCAPE = /\\ud[89ab][\da-f]{2}\\ud[c-f][\da-f]{2}|\\u[\da-f]{4}|\\./gi;

/** The same JSON, with the visible characters in place of their \u escapes. It may be cut off anywhere. */
export const withoutEscapes = (json: string): string => json.replace(ESCAPE, (escape) => {
  if (escape.length === 2 || escape[1] !== "u") return escape;
  const character = String.fromCharCode(...escape.split(/\\u/i).slice(1).map((digits) => parseInt(digits, 16)));
  return /["\\\p{C}\p{Zl}\p{Zp}]/u.test(character) ? escape : character;
});

class Parser {
  private at = 0;
  private readonly budget = new Budget();

  constructor(private readonly text: string) {}

  document(): Tree {
    const tree = this.value(0);
    if (this.peek() !== undefined) throw new Error("text follows the JSON");
    return tree;
  }

  private peek(): string | undefined {
    while (this.at < this.text.length && " \t\r\n".includes(this.text[this.at])) this.at++;
    return this.text[this.at];
  }

  private expect(character: string): void {
    if (this.peek() !== character) throw new Error(`${character} is missing at character ${this.at}`);
    this.at++;
  }

  private string(): string {
    this.expect('"');
    const start = this.at - 1;
    while (this.at < this.text.length && this.text[this.at] !== '"') this.at += this.text[this.at] === "\\" ? 2 : 1;
    const token = this.text.slice(start, ++this.at);
    JSON.parse(token); // checks the escapes and the closing quote
    return withoutEscapes(token);
  }

  private members(close: string, depth: number): Member[] {
    const members: Member[] = [];
    for (this.at++; this.peek() !== close; ) {
      if (members.length > 0) this.expect(",");
      const name = close === "}" ? this.string() : undefined;
      if (name !== undefined) this.expect(":");
      members.push({ name, value: this.value(depth + 1) });
    }
    this.at++;
    return members;
  }

  private value(depth: number): Tree {
    this.budget.spend(depth);
    const first = this.peek();
    if (first === '"') return { kind: "string", text: this.string() };
    if (first === "{") return { kind: "object", members: this.members("}", depth) };
    if (first === "[") return { kind: "array", members: this.members("]", depth) };
    LITERAL.lastIndex = this.at;
    const found = LITERAL.exec(this.text);
    if (!found) throw new Error(`no JSON at character ${this.at}`);
    this.at = LITERAL.lastIndex;
    return literal(found[0]);
  }
}

/** Throws unless the text is JSON. */
export const parseJson = (text: string): Tree => new Parser(text).document();
