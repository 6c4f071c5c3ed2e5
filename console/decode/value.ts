// Chooses the decoder for a key or a value. Pure.
import { decodeAvro } from "./avro";
import { Reader, textOf } from "./bytes";
import { parseJson } from "./json";
import type { ProtoFile } from "./proto_file";
import { decodeProtobuf, parseProtoSchema } from "./protobuf";
import type { Tree } from "./tree";

export interface Schema {
  type: string;
  /** Those that it refers to, then its own. */
  texts: string[];
  /** Its subject and version, where they are known. */
  origin?: string;
}

/** By id: the schema, or why there is none. */
export type Schemas = ReadonlyMap<number, Schema | string>;

export interface Decoded {
  tree?: Tree;
  /** How it was decoded, or why not. */
  note?: string;
}

const PREFIX_BYTES = 5;
const FORMATS = new Map([["AVRO", "Avro"], ["JSON", "JSON"], ["PROTOBUF", "Protobuf"]]);

/** A registry's serializers put a zero byte and the id of the schema first. */
export function schemaIdOf(bytes: Uint8Array | null): number | undefined {
  return bytes && bytes.length >= PREFIX_BYTES && bytes[0] === 0 ? new Reader(bytes).view(PREFIX_BYTES).getUint32(1) : undefined;
}

const protoFiles = new WeakMap<Schema, ProtoFile | Error>();

function protoFileOf(schema: Schema): ProtoFile | Error {
  try {
    if (!protoFiles.has(schema)) protoFiles.set(schema, parseProtoSchema(schema.texts));
  } catch (error) {
    protoFiles.set(schema, error as Error);
  }
  return protoFiles.get(schema) as ProtoFile | Error;
}

function decodeRegistered(body: Uint8Array, id: number, schema: Schema): Decoded {
  const source = `schema ${id}${schema.origin ? ` (${schema.origin})` : ""}`;
  const note = `${FORMATS.get(schema.type) ?? "Unknown format"}, ${source}`;
  try {
    if (schema.type === "AVRO") return { note, tree: decodeAvro(new Reader(body), schema.texts) };
    if (schema.type !== "PROTOBUF") return { note, tree: parseJson(textOf(body) ?? "") };
    const file = protoFileOf(schema);
    const { tree, message } = decodeProtobuf(new Reader(body), file instanceof Error ? undefined : file);
    const cause = file instanceof Error ? file.message : "the schema has no such message";
    return { tree, note: message === undefined ? `Protobuf by field number, ${source}: ${cause}` : `Protobuf ${message}, ${source}` };
  } catch (error) {
    return { note: `${note}: not decoded, ${(error as Error).message}` };
  }
}

export function decode(bytes: Uint8Array, schemas: Schemas): Decoded {
  const id = schemaIdOf(bytes);
  const schema = id === undefined ? undefined : schemas.get(id);
  if (id !== undefined && typeof schema === "object") return decodeRegistered(bytes.subarray(PREFIX_BYTES), id, schema);
  try {
    const tree = parseJson(textOf(id === undefined ? bytes : bytes.subarray(PREFIX_BYTES)) ?? "");
    if ("members" in tree) return { tree, note: id === undefined ? undefined : `JSON, schema ${id}` };
  } catch {
    // It is shown as text or hex.
  }
  return { note: typeof schema === "string" ? `It may begin with the id ${id} of a schema: ${schema}` : undefined };
}
