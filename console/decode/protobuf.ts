// Decodes a Protobuf message by its schema. What the schema lacks shows by field number, as in `protoc --decode_raw`. Pure.
import { hexOf, Reader, textOf } from "./bytes";
import {
  DELIMITED, FIXED32, FIXED64, parseProtoFile, ProtoEnum, ProtoField, ProtoFile, ProtoMessage, SCALARS, VARINT, wireFields, wireValue, WireValue,
  within,
} from "./proto_file";
import { Budget, float, literal, Member, string, Tree } from "./tree";

const CONTROL = /[^\P{Cc}\t\r\n]/u;

const WRAPPED = { Double: "double", Float: "float", Int64: "int64", UInt64: "uint64", Int32: "int32", UInt32: "uint32", Bool: "bool",
  String: "string", Bytes: "bytes" };

/** Registries know these without a reference. */
const COMMON_FILES = [
  `package google.protobuf; message Timestamp { int64 seconds = 1; int32 nanos = 2; } message Duration { int64 seconds = 1; int32 nanos = 2; }
   message Any { string type_url = 1; bytes value = 2; } message Empty {} message FieldMask { repeated string paths = 1; }
   message Struct { map<string, Value> fields = 1; } message ListValue { repeated Value values = 1; } enum NullValue { NULL_VALUE = 0; }
   message Value { oneof kind { NullValue null_value = 1; double number_value = 2; string string_value = 3; bool bool_value = 4;
   Struct struct_value = 5; ListValue list_value = 6; } }
   ${Object.entries(WRAPPED).map(([name, type]) => `message ${name}Value { ${type} value = 1; }`).join(" ")}`,
  `package google.type; message Date { int32 year = 1; int32 month = 2; int32 day = 3; } message LatLng { double latitude = 1; double longitude = 2; }
   message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }
   message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }`,
  "package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }",
].map((text) => `syntax = "proto3"; ${text}`);

const NO_SCHEMA: ProtoMessage = { name: "", fields: new Map(), nested: [], isMapEntry: false };
const ZEROS = new Uint8Array(8);

type Type = string | ProtoEnum | ProtoMessage;

function wireTypeOf(type: Type): number {
  if (typeof type !== "string") return type instanceof Map ? VARINT : DELIMITED;
  if (type === "string" || type === "bytes") return DELIMITED;
  return /double|fixed64/.test(type) ? FIXED64 : /float|fixed32/.test(type) ? FIXED32 : VARINT;
}

function scalar(type: string, value: WireValue): Tree {
  if (typeof value === "bigint") {
    if (type === "bool") return literal(value !== 0n);
    if (type.startsWith("sint")) return literal((value >> 1n) ^ -(value & 1n));
    const bits = type.endsWith("32") ? 32 : 64;
    return literal(type.startsWith("u") ? BigInt.asUintN(bits, value) : BigInt.asIntN(bits, value));
  }
  const view = new DataView(value.buffer, value.byteOffset, value.length);
  switch (type) {
    case "double": return literal(view.getFloat64(0, true));
    case "float": return float(view.getFloat32(0, true));
    case "fixed32": return literal(view.getUint32(0, true));
    case "sfixed32": return literal(view.getInt32(0, true));
    case "fixed64": return literal(view.getBigUint64(0, true));
    case "sfixed64": return literal(view.getBigInt64(0, true));
    default: return string((type === "string" ? textOf(value) : undefined) ?? "0x" + hexOf(value, ""));
  }
}

const textIn = (tree: Tree | undefined): string => (tree && "text" in tree ? tree.text : "");

/** Protobuf's own types have a shorter form in JSON. */
function wellKnown({ name, fields }: ProtoMessage, members: Member[]): Tree | undefined {
  if (!name.startsWith("google.protobuf.") || members.length === 0 || members.length > fields.size) return undefined;
  if (/\.(\w*Value|Struct)$/.test(name)) return members[0].name === '"null_value"' ? literal(null) : members[0].value;
  const [seconds, nanos] = members.map(({ value }) => Number(textIn(value)));
  const fraction = `.${String(Math.abs(nanos)).padStart(9, "0")}`.replace(/\.?(000)*$/, "");
  if (name.endsWith(".Duration")) return string(`${seconds < 0 || nanos < 0 ? "-" : ""}${Math.abs(seconds)}${fraction}s`);
  const time = name.endsWith(".Timestamp") && nanos >= 0 && new Date(1000 * seconds).toJSON();
  return time ? string(time.replace(".000", fraction)) : undefined;
}

class Decoder {
  private readonly budget = new Budget();

  constructor(private readonly types: ProtoFile["types"]) {}

  message(type: ProtoMessage, bytes: Uint8Array, depth: number): Tree {
    const found = new Map<number, WireValue[]>();
    const unknown: Member[] = [];
    for (const { number, wireType, value } of wireFields(bytes, this.budget, depth)) {
      const field = type.fields.get(number);
      const of = field && this.resolve(field.type, type.name);
      if (!field || !of) {
        unknown.push({ name: field ? JSON.stringify(field.name) : String(number), value: this.guess(wireType, value, depth) });
        continue;
      }
      const values = found.get(number) ?? [];
      found.set(number, values);
      if (wireType === wireTypeOf(of)) values.push(value);
      else if (field.isRepeated && wireType === DELIMITED) this.unpack(new Reader(value as Uint8Array), wireTypeOf(of), values, depth);
      else throw new Error("the value does not fit the schema");
    }
    const members = [...type.fields].flatMap(([number, field]) => {
      this.budget.spend(depth);
      const of = this.resolve(field.type, type.name);
      const value = of && this.field(field, of, found.get(number) ?? [], depth);
      return value ? [{ name: JSON.stringify(field.name), value }] : [];
    }).concat(unknown as Required<Member>[]);
    return wellKnown(type, members) ?? { kind: "object", members };
  }

  private unpack(reader: Reader, wireType: number, values: WireValue[], depth: number): void {
    for (; reader.left > 0; this.budget.spend(depth)) values.push(wireValue(reader, wireType));
  }

  /** From the innermost scope outwards. */
  private resolve(name: string, scope: string): Type | undefined {
    if (SCALARS.includes(name)) return name;
    if (name.startsWith(".")) return this.types.get(name.slice(1));
    return this.types.get(within(scope, name)) ?? (scope ? this.resolve(name, scope.replace(/\.?[^.]*$/, "")) : undefined);
  }

  /** Nothing if it is absent. Writers leave out defaults, which are values all the same. */
  private field({ isRepeated, hasPresence }: ProtoField, type: Type, values: WireValue[], depth: number): Tree | undefined {
    const message = typeof type === "string" || type instanceof Map ? undefined : type;
    if (isRepeated) {
      const members = values.map((value) => ({ value: this.value(type, value, depth) }));
      return message?.isMapEntry ? { kind: "object", members: members.map(({ value }) => pairOf(value)) } : { kind: "array", members };
    }
    if (values.length > 0) return this.value(type, message ? joined(values as Uint8Array[]) : values[values.length - 1], depth);
    if (hasPresence || message) return undefined;
    const wireType = wireTypeOf(type);
    return this.value(type, wireType === VARINT ? 0n : wireType === DELIMITED ? new Uint8Array() : ZEROS, depth);
  }

  private value(type: Type, value: WireValue, depth: number): Tree {
    if (typeof type === "string") return scalar(type, value);
    if (!(type instanceof Map)) return this.message(type, value as Uint8Array, depth + 1);
    const number = Number(BigInt.asIntN(32, value as bigint));
    const symbol = type.get(number);
    return symbol === undefined ? literal(number) : string(symbol);
  }

  /** The wire format does not say whether bytes are text, a message or neither. */
  private guess(wireType: number, value: WireValue, depth: number): Tree {
    if (typeof value === "bigint") return scalar("int64", value);
    if (wireType !== DELIMITED) return literal("0x" + hexOf(value.toReversed(), ""));
    const text = textOf(value);
    if (text !== undefined && !CONTROL.test(text) && !text.startsWith("\n")) return string(text);
    try {
      return this.message(NO_SCHEMA, value, depth + 1);
    } catch {
      return scalar("string", value);
    }
  }
}

function pairOf(entry: Tree): Member {
  const [key, value] = "members" in entry ? entry.members.map((member) => member.value) : [];
  return { name: key?.kind === "string" ? key.text : JSON.stringify(textIn(key)), value: value ?? { kind: "object", members: [] } };
}

/** A message that is stored in several parts is their sum. */
function joined(parts: Uint8Array[]): Uint8Array {
  if (parts.length === 1) return parts[0];
  const all = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  parts.reduce((at, part) => (all.set(part, at), at + part.length), 0);
  return all;
}

/** `texts`: the files that the value's schema imports, then its own. Throws if one cannot be read. */
export function parseProtoSchema(texts: string[]): ProtoFile {
  const files = [...COMMON_FILES, ...texts].map(parseProtoFile);
  return { messages: files[files.length - 1].messages, types: new Map(files.flatMap((file) => [...file.types])) };
}

/** The reader stands behind the schema id, at the indexes that say which message of the schema this is. No index stands for the first. */
export function decodeProtobuf(reader: Reader, schema?: ProtoFile): { tree: Tree; message?: string } {
  let type: ProtoMessage | undefined = schema?.messages[0];
  let siblings = schema?.messages ?? [];
  for (let indexes = reader.zigzag(); indexes > 0n; indexes--) {
    type = siblings[Number(reader.zigzag())];
    siblings = type?.nested ?? [];
  }
  return { tree: new Decoder(schema?.types ?? new Map()).message(type ?? NO_SCHEMA, reader.take(reader.left), 0), message: type?.name };
}
