// Decodes Avro's binary encoding by the writer's schema. A union shows as its branch. Pure.
import { hexOf, Reader } from "./bytes";
import { Budget, float, literal, Member, string, Tree } from "./tree";

/** Schemas are users' data: one of another shape makes the decoder throw. */
type Schema = string | Schema[] | Complex;

interface Complex {
  type: Schema;
  name?: string;
  namespace?: string;
  fields?: { name: string; type: Schema }[];
  symbols?: string[];
  items?: Schema;
  values?: Schema;
  size?: number;
  logicalType?: string;
  scale?: number;
}

const MAX_DECIMAL_BYTES = 64;
const MAX_DECIMAL_SCALE = 200;
const PER_MILLISECOND = new Map([["timestamp-millis", 1n], ["timestamp-micros", 1000n], ["timestamp-nanos", 1000000n]]);

function fullName({ name = "", namespace }: Complex, enclosing: string): string {
  const space = namespace ?? enclosing;
  return name.includes(".") || !space ? name : `${space}.${name}`;
}

const namespaceOf = (name: string): string => name.slice(0, Math.max(0, name.lastIndexOf(".")));

function showBytes(bytes: Uint8Array, { logicalType, scale = 0 }: Complex): Tree {
  if (logicalType !== "decimal" || bytes.length > MAX_DECIMAL_BYTES || scale > MAX_DECIMAL_SCALE) return string("0x" + hexOf(bytes, ""));
  const value = BigInt.asIntN(8 * bytes.length, BigInt("0x0" + hexOf(bytes, "")));
  const digits = String(value < 0n ? -value : value).padStart(scale + 1, "0");
  return literal((value < 0n ? "-" : "") + (scale > 0 ? `${digits.slice(0, -scale)}.${digits.slice(-scale)}` : digits));
}

function showInteger(value: bigint, { logicalType = "" }: Complex): Tree {
  const unit = PER_MILLISECOND.get(logicalType);
  const rest = unit ? ((value % unit) + unit) % unit : 0n;
  const date = new Date(unit ? Number((value - rest) / unit) : Number(value) * 86_400_000);
  if (Number.isNaN(date.getTime())) return literal(value);
  if (logicalType === "date") return string(date.toISOString().split("T")[0]);
  return unit ? string(date.toISOString().replace("Z", String(unit + rest).slice(1) + "Z")) : literal(value);
}

class Decoder {
  private readonly named = new Map<string, { schema: Complex; space: string }>();
  private readonly budget = new Budget();

  constructor(private readonly reader: Reader) {}

  /** Notes the named types, also those in branches that this value does not take. */
  define(schema: Schema | undefined, space: string): void {
    if (Array.isArray(schema)) return schema.forEach((branch) => this.define(branch, space));
    if (typeof schema !== "object") return;
    const inner = schema.name ? namespaceOf(fullName(schema, space)) : space;
    if (schema.name) this.named.set(fullName(schema, space), { schema, space });
    for (const part of [schema.type, schema.items, schema.values, ...(schema.fields ?? []).map(({ type }) => type)]) this.define(part, inner);
  }

  read(given: Schema | undefined, space: string, depth: number): Tree {
    this.budget.spend(depth);
    if (given === undefined) throw new Error("the value does not fit the schema");
    if (Array.isArray(given)) return this.read(given[this.size()], space, depth + 1);
    const schema = typeof given === "string" ? { type: given } : given;
    if (typeof schema.type !== "string") return this.read(schema.type, space, depth + 1);
    switch (schema.type) {
      case "null": return literal(null);
      case "boolean": return literal(this.reader.take(1)[0] !== 0);
      case "int": case "long": return showInteger(this.reader.zigzag(), schema);
      case "float": return float(this.reader.view(4).getFloat32(0, true));
      case "double": return literal(this.reader.view(8).getFloat64(0, true));
      case "bytes": return showBytes(this.reader.take(this.size()), schema);
      case "fixed": return showBytes(this.reader.take(Number(schema.size) || 0), schema);
      case "string": return string(this.text());
      case "enum": return this.symbol(schema);
      case "array": return { kind: "array", members: this.blocks(() => ({ value: this.read(schema.items, space, depth + 1) })) };
      case "map": {
        const entry = () => ({ name: JSON.stringify(this.text()), value: this.read(schema.values, space, depth + 1) });
        return { kind: "object", members: this.blocks(entry) };
      }
      case "record": case "error": {
        const inner = namespaceOf(fullName(schema, space));
        const members = (schema.fields ?? []).map(({ name, type }) => ({ name: JSON.stringify(name), value: this.read(type, inner, depth + 1) }));
        return { kind: "object", members };
      }
    }
    const named = this.named.get(`${space}.${schema.type}`) ?? this.named.get(schema.type);
    if (!named) throw new Error("the schema uses a type that it does not define");
    return this.read(named.schema, named.space, depth + 1);
  }

  private size(): number {
    return Number(this.reader.zigzag());
  }

  private text(): string {
    return new TextDecoder().decode(this.reader.take(this.size()));
  }

  private symbol({ symbols = [] }: Complex): Tree {
    const symbol = symbols[this.size()];
    if (typeof symbol !== "string") throw new Error("an enum has no such symbol");
    return string(symbol);
  }

  private blocks(member: () => Member): Member[] {
    const members = [];
    for (let count = this.size(); count !== 0; count = this.size()) {
      if (count < 0) this.size(); // the bytes of the block
      for (let left = Math.abs(count); left > 0; left--) members.push(member());
    }
    return members;
  }
}

/** `schemas`: the texts of those that the value's schema refers to, then its own. Throws unless the bytes fit. */
export function decodeAvro(reader: Reader, schemas: string[]): Tree {
  const decoder = new Decoder(reader);
  const parsed = schemas.map((text) => JSON.parse(text) as Schema);
  parsed.forEach((schema) => decoder.define(schema, ""));
  const tree = decoder.read(parsed.pop(), "", 0);
  if (reader.left > 0) throw new Error("bytes follow the value");
  return tree;
}
