// The schemas that records name: from the node's registry, or else from a registry's topic, which is read with the user's ACLs.
import { useEffect, useState } from "react";
import type { Schema, Schemas } from "../decode/value";
import { api, ApiError, get } from "./client";
import type { RecordPage, RegistrySchema } from "./types";

const REGISTRY_TOPIC = "_schemas";
const MAX_PAGES = 50;
/** Any binary value may look as if it began with an id, so there can be one for each record. */
const MAX_MISSES = 8;
const KEEP_MISS_MS = 30_000;
const MAX_KEPT_SCHEMAS = 1000;

/** A record of the registry's topic. */
interface Entry {
  id: number;
  subject: string;
  version: number;
  schema: string;
  schemaType?: string;
  references?: { subject: string; version: number }[];
}

const known = new Map<number, Schema>();
const misses = new Map<number, ApiError>();
const entries = new Map<string, Entry>();
// A registry only appends to its topic, so each reading goes on where the last one ended.
let next = "earliest";
let asking = Promise.resolve();

const keyOf = ({ subject, version }: { subject: string; version: number }) => `${subject}, version ${version}`;

function learn(value: string): void {
  try {
    const entry: Entry = JSON.parse(value);
    if (typeof entry.id === "number" && typeof entry.schema === "string") entries.set(keyOf(entry), entry);
  } catch {
    // The topic has other records, too.
  }
}

async function readOn(): Promise<void> {
  for (let pages = 0; pages < MAX_PAGES; pages++) {
    const page = await get<RecordPage>(api(["topics", REGISTRY_TOPIC, "records"], { from: next, max: 1000 }));
    for (const { value } of page.records) if (value) learn(value);
    next = page.cursor;
    if (page.records.length === 0) return;
  }
}

function fromTopic(id: number): Schema | undefined {
  const root = [...entries.values()].find((entry) => entry.id === id);
  if (!root) return undefined;
  const needed = new Set([root]);
  for (const { references } of needed) {
    for (const reference of Array.isArray(references) ? references : []) needed.add(entries.get(keyOf({ ...reference })) ?? root);
  }
  return { type: root.schemaType ?? "AVRO", texts: [...needed].reverse().map(({ schema }) => schema), origin: keyOf(root) };
}

/** Returns why it lacks the others. */
async function askRegistry(topic: string, ids: number[]): Promise<Map<number, string>> {
  const causes = new Map<number, string>();
  let givenUp: string | undefined;
  for (const id of ids.filter((one) => !known.has(one))) {
    try {
      if (givenUp || misses.has(id)) throw misses.get(id) ?? new Error(givenUp);
      const { type, schema, references } = await get<RegistrySchema>(api(["topics", topic, "schemas", id]));
      known.set(id, { type, texts: [...references.map((reference) => reference.schema), schema] });
    } catch (error) {
      const { message, status } = error as ApiError;
      causes.set(id, message);
      if (status === 404 && !misses.has(id)) {
        misses.set(id, error as ApiError);
        setTimeout(() => misses.delete(id), KEEP_MISS_MS);
      }
      if (status !== 404) givenUp = message;
      else if (causes.size >= MAX_MISSES) givenUp = "the schema registry was not asked, since it lacks many of these ids";
    }
  }
  return causes;
}

async function find(topic: string, ids: number[]): Promise<Schemas> {
  if (known.size > MAX_KEPT_SCHEMAS) known.clear();
  const causes = await askRegistry(topic, ids);
  if (causes.size > 0) await readOn().catch(() => (next = "earliest"));
  return new Map(ids.map((id) => [id, known.get(id) ?? fromTopic(id) ?? `${causes.get(id)}, and it was not found in the topic ${REGISTRY_TOPIC}`]));
}

/** For the records of `topic`. Registries count from 1. */
export function useSchemas(topic: string, ids: (number | undefined)[]): Schemas {
  const [schemas, setSchemas] = useState<Schemas>(() => new Map(known));
  const missing = [...new Set(ids.filter((id) => id && typeof schemas.get(id) !== "object"))].map(Number).sort((a, b) => a - b).join();
  useEffect(() => {
    let isWanted = missing !== "";
    asking = asking.then(async () => {
      if (!isWanted) return;
      const found = await find(topic, missing.split(",").map(Number));
      setSchemas((old) => new Map([...[...old].filter(([, schema]) => typeof schema === "object"), ...found]));
    });
    return () => void (isWanted = false);
  }, [topic, missing]);
  return schemas;
}
