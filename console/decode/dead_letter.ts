// Where a dead letter came from, by the same rules as walrus-cli redrive (cli/redrive.cc). Pure.
import type { LogRecord } from "../api/types";
import { bytesOf, integerOf, textOf } from "./bytes";

const ORIGINS = [
  { prefix: "__dlq.errors.", topic: "topic", partition: "partition" }, // work queues and share groups
  { prefix: "__connect.errors.", topic: "topic", partition: "partition" }, // Kafka Connect
  { prefix: "__streams.errors.", topic: "topic", partition: "partition" }, // Kafka Streams
  { prefix: "kafka_dlt-", topic: "original-topic", partition: "original-partition" }, // Spring
];

export interface DeadLetter {
  /** Empty if the record names none. */
  topic: string;
  partition?: number;
  /** Without those of its origin. */
  headers: NonNullable<LogRecord["headers"]>;
}

function partitionIn(value: Uint8Array): number | undefined {
  if (value.length === 4 && value[0] === 0) return Number(integerOf(value));
  const text = textOf(value) ?? "";
  return /^\d+$/.test(text) ? Number(text) : undefined;
}

export function deadLetterOf(record: LogRecord): DeadLetter {
  const letter: DeadLetter = { topic: "", headers: [] };
  for (const header of record.headers ?? []) {
    const origin = ORIGINS.find(({ prefix }) => header.name?.startsWith(prefix));
    const value = bytesOf(header.value, header.value_base64) ?? new Uint8Array();
    // A record that went through retry topics has several. The first is where it began.
    if (!origin) letter.headers.push(header);
    else if (header.name === origin.prefix + origin.topic) letter.topic ||= textOf(value) ?? "";
    else if (header.name === origin.prefix + origin.partition) letter.partition ??= partitionIn(value);
  }
  return letter;
}
