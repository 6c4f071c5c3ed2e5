// What decoding needs of a Protobuf schema, from the text of a .proto file or from its descriptor in base64. Pure.
import { bytesOf, Reader, textOf } from "./bytes";
import { Budget } from "./tree";

export interface ProtoField {
  name: string;
  /** A scalar such as "sint32", or the name of a message or enum as the file writes it. */
  type: string;
  isRepeated: boolean;
  /** Whether its absence differs from its default. */
  hasPresence: boolean;
}

export interface ProtoMessage {
  /** With its package and the messages around it. */
  name: string;
  fields: Map<number, ProtoField>;
  /** In the order of protoc, which the indexes before a value refer to. */
  nested: ProtoMessage[];
  isMapEntry: boolean;
}

export type ProtoEnum = Map<number, string>;

export interface ProtoFile {
  messages: ProtoMessage[];
  /** By full name, also the nested ones. */
  types: Map<string, ProtoMessage | ProtoEnum>;
}

/** By their numbers in descriptor.proto. */
export const SCALARS = ["", "double", "float", "int64", "uint64", "int32", "fixed64", "fixed32", "bool", "string", "", "", "bytes", "uint32", "",
  "sfixed32", "sfixed64", "sint32", "sint64"];

export const within = (scope: string, name: string): string => (scope ? `${scope}.${name}` : name);

function addMessage(file: ProtoFile, siblings: ProtoMessage[], name: string, isMapEntry = false): ProtoMessage {
  const message = { name, fields: new Map(), nested: [], isMapEntry };
  siblings.push(message);
  file.types.set(name, message);
  return message;
}

const TOKEN = /\/\/.*|\/\*[^]*?(?:\*\/|$)|"(?:[^"\\\n]|\\.)*"?|'(?:[^'\\\n]|\\.)*'?|[\w.]+|\S/g;
const LABELS = ["optional", "required", "repeated"];

class TextParser {
  private readonly file: ProtoFile = { messages: [], types: new Map() };
  private readonly tokens: string[];
  private readonly budget = new Budget();
  private at = 0;
  private isProto3 = false;

  constructor(text: string) {
    this.tokens = (text.match(TOKEN) ?? []).filter((token) => !/^\/[/*]/.test(token));
  }

  parse(): ProtoFile {
    let scope = "";
    while (this.at < this.tokens.length) {
      if (this.definition(scope, this.file.messages, 0)) continue;
      const [word, second, third] = this.tokens.slice(this.at, this.at + 3);
      if (word === "package") scope = second;
      if (word === "syntax") this.isProto3 = /proto3/.test(third);
      this.skipStatement();
    }
    return this.file;
  }

  private next(): string {
    if (this.at >= this.tokens.length) throw new Error("the schema is no .proto file that can be read");
    return this.tokens[this.at++];
  }

  private take(token: string): boolean {
    const isNext = this.tokens[this.at] === token;
    if (isNext) this.at++;
    return isNext;
  }

  private opens(word: string): boolean {
    return this.tokens[this.at] === word && this.tokens[this.at + 2] === "{";
  }

  /** Of a statement such as `message Name {`. */
  private blockName(): string {
    this.at += 3;
    return this.tokens[this.at - 2];
  }

  /** Up to its semicolon, or to the end of its block. */
  private skipStatement(): void {
    for (let depth = 0; ; ) {
      const token = this.next();
      depth += token === "{" || token === "[" ? 1 : token === "}" || token === "]" ? -1 : 0;
      if (depth <= 0 && (token === ";" || token === "}")) return;
    }
  }

  /** Behind an equals sign. */
  private number(): number {
    const sign = this.take("=") ? (this.take("-") ? -1 : 1) : NaN;
    const value = sign * Number(this.next().replace(/^0(?=\d)/, "0o"));
    if (Number.isNaN(value)) throw new Error("the schema is no .proto file that can be read");
    return value;
  }

  private definition(scope: string, siblings: ProtoMessage[], depth: number): boolean {
    if (this.opens("message")) this.body(addMessage(this.file, siblings, within(scope, this.blockName())), depth + 1);
    else if (this.opens("enum")) this.file.types.set(within(scope, this.blockName()), this.values());
    else return false;
    return true;
  }

  private values(): ProtoEnum {
    const values: ProtoEnum = new Map();
    for (; !this.take("}"); this.skipStatement()) {
      if (this.tokens[this.at + 1] !== "=") continue;
      const name = this.next();
      const number = this.number();
      if (!values.has(number)) values.set(number, name);
    }
    return values;
  }

  private body(message: ProtoMessage, depth: number, isOneOf = false): void {
    while (!this.take("}")) {
      this.budget.spend(depth);
      if (this.definition(message.name, message.nested, depth)) continue;
      if (this.opens("oneof") && this.blockName()) this.body(message, depth + 1, true);
      else if ([";", "option", "reserved", "extensions", "extend"].includes(this.tokens[this.at])) this.skipStatement();
      else this.field(message, depth, isOneOf);
    }
  }

  private field(message: ProtoMessage, depth: number, isOneOf: boolean): void {
    const label = LABELS.find((one) => this.take(one));
    let type = this.next();
    const pair = type === "map" && this.take("<") ? [this.next(), this.next(), this.next(), this.next()] : undefined;
    const name = this.next();
    const number = this.number();
    if (type === "group" && this.take("{")) return this.body(addMessage(this.file, message.nested, within(message.name, name)), depth + 1);
    if (pair) {
      const entry = addMessage(this.file, message.nested, within(message.name, `${name}-entry`), true);
      entry.fields.set(1, { name: "key", type: pair[0], isRepeated: false, hasPresence: false });
      entry.fields.set(2, { name: "value", type: pair[2], isRepeated: false, hasPresence: false });
      type = `.${entry.name}`;
    }
    const isRepeated = label === "repeated" || pair !== undefined;
    message.fields.set(number, { name, type, isRepeated, hasPresence: !this.isProto3 || isOneOf || label === "optional" });
    return this.skipStatement();
  }
}

export type WireValue = bigint | Uint8Array;
export const [VARINT, FIXED64, DELIMITED, FIXED32] = [0, 1, 2, 5];

export function wireValue(reader: Reader, wireType: number): WireValue {
  if (wireType === VARINT) return reader.varint();
  if (wireType === DELIMITED) return reader.take(Number(reader.varint()));
  if (wireType !== FIXED64 && wireType !== FIXED32) throw new Error("a field has an unknown wire type");
  return reader.take(wireType === FIXED64 ? 8 : 4);
}

/** The fields of a message, as they are stored. */
export function wireFields(bytes: Uint8Array, budget: Budget, depth: number): { number: number; wireType: number; value: WireValue }[] {
  const fields = [];
  for (const reader = new Reader(bytes); reader.left > 0; ) {
    budget.spend(depth);
    const tag = reader.varint();
    if (tag < 8n) throw new Error("a field has the number 0");
    fields.push({ number: Number(tag >> 3n), wireType: Number(tag & 7n), value: wireValue(reader, Number(tag & 7n)) });
  }
  return fields;
}

/** A message of descriptor.proto, whose fields are asked for by number. */
class Descriptor {
  private readonly fields;

  constructor(bytes: Uint8Array, private readonly budget = new Budget(), private readonly depth = 0) {
    this.fields = wireFields(bytes, budget, depth);
  }

  parts(number: number): Descriptor[] {
    return this.bytes(number).map((bytes) => new Descriptor(bytes, this.budget, this.depth + 1));
  }

  text(number: number): string {
    return textOf(this.bytes(number)[0] ?? new Uint8Array()) ?? "";
  }

  integer(number: number): number | undefined {
    const value = this.fields.find((field) => field.number === number)?.value;
    return typeof value === "bigint" ? Number(BigInt.asIntN(32, value)) : undefined;
  }

  private bytes(number: number): Uint8Array[] {
    return this.fields.flatMap((field) => (field.number === number && typeof field.value !== "bigint" ? [field.value] : []));
  }
}

const FILE = { package: 2, messages: 4, enums: 5, syntax: 12 };
const MESSAGE = { name: 1, fields: 2, messages: 3, enums: 4, options: 7 };
const FIELD = { name: 1, number: 3, label: 4, type: 5, typeName: 6, oneOf: 9 };
const ENUM = { name: 1, values: 2 };
const ENUM_VALUE = { name: 1, number: 2 };
const OPTION_MAP_ENTRY = 7;
const LABEL_REPEATED = 3;

function parseDescriptor(root: Descriptor): ProtoFile {
  const file: ProtoFile = { messages: [], types: new Map() };
  const isProto3 = root.text(FILE.syntax) === "proto3";
  const add = (parent: Descriptor, numbers: { messages: number; enums: number }, scope: string, siblings: ProtoMessage[]) => {
    for (const one of parent.parts(numbers.enums)) {
      // Of several names for a number, the first counts.
      const values = one.parts(ENUM.values).reverse().map((value) => [value.integer(ENUM_VALUE.number) ?? 0, value.text(ENUM_VALUE.name)] as const);
      file.types.set(within(scope, one.text(ENUM.name)), new Map(values));
    }
    for (const one of parent.parts(numbers.messages)) {
      const isMapEntry = one.parts(MESSAGE.options).some((options) => options.integer(OPTION_MAP_ENTRY));
      const message = addMessage(file, siblings, within(scope, one.text(MESSAGE.name)), isMapEntry);
      for (const field of one.parts(MESSAGE.fields)) {
        message.fields.set(field.integer(FIELD.number) ?? 0, {
          name: field.text(FIELD.name),
          type: field.text(FIELD.typeName) || (SCALARS[field.integer(FIELD.type) ?? 0] ?? ""),
          isRepeated: field.integer(FIELD.label) === LABEL_REPEATED,
          hasPresence: !isMapEntry && (!isProto3 || field.integer(FIELD.oneOf) !== undefined),
        });
      }
      add(one, MESSAGE, message.name, message.nested);
    }
  };
  add(root, FILE, root.text(FILE.package), file.messages);
  return file;
}

/** A registry returns a schema as its client sent it. Throws if it is neither form. */
export function parseProtoFile(text: string): ProtoFile {
  const descriptor = /^[A-Za-z\d+/]+=*$/.test(text) && bytesOf(null, text);
  return descriptor ? parseDescriptor(new Descriptor(descriptor)) : new TextParser(text).parse();
}
