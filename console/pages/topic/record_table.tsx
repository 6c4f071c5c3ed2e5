import { memo, ReactNode } from "react";
import type { LogRecord } from "../../api/types";
import { useSchemas } from "../../api/use_schemas";
import { bytesOf } from "../../decode/bytes";
import { schemaIdOf, Schemas } from "../../decode/value";
import { BytesLine } from "../../ui/bytes_view";
import { bytes, dateTime } from "../../ui/format";
import { Table } from "../../ui/table";
import { Amount } from "../../ui/text";

/** Enough to decode most values with a schema for their line. */
export const PREVIEW_BYTES = 2048;

const PHONE_PIXELS = 600;

export const recordId = (record: LogRecord): string => `${record.partition}:${record.offset}`;

export function useSchemasOf(topic: string, records: LogRecord[]): Schemas {
  const idOf = (text?: string | null, base64?: string) => schemaIdOf(bytesOf(text?.slice(0, 8), base64?.slice(0, 8)));
  return useSchemas(topic, records.flatMap((record) => [idOf(record.key, record.key_base64), idOf(record.value, record.value_base64)]));
}

const Line = memo(({ text, base64, schemas }: { text?: string | null; base64?: string; schemas: Schemas }) =>
  <BytesLine bytes={bytesOf(text, base64)} schemas={schemas} />);

interface Props {
  topic: string;
  records?: LogRecord[];
  open: (record: LogRecord) => void;
  chosen?: string;
  hasPartitions?: boolean;
  /** A checkbox for each row. */
  tick?: (record: LogRecord) => ReactNode;
  empty: ReactNode;
}

export function RecordTable({ topic, records, open, chosen, hasPartitions = false, tick, empty }: Props) {
  const schemas = useSchemasOf(topic, records ?? []);
  const digits = Math.max(5, ...(records ?? []).map(({ offset }) => String(offset).length));
  return (
    <Table label="Records" rows={records} id={recordId} open={open} chosen={chosen} isOrdered empty={empty} columns={[
      tick !== undefined && { title: "", width: 40, cell: tick },
      hasPartitions && { title: "Partition", width: 72, number: true, cell: (record) => record.partition },
      { title: "Offset", width: 20 + 9 * digits, number: true, cell: (record) => record.offset },
      { title: "Time", width: 240, only: chosen ? "widest" : "wide",
        cell: (record) => <span className="muted">{dateTime(record.timestamp_ms)}</span> },
      { title: "Key", width: innerWidth < PHONE_PIXELS ? 80 : 160, cell: (record) => <Line text={record.key} base64={record.key_base64} schemas={schemas} /> },
      { title: "Value", cell: (record) => <Line text={record.value} base64={record.value_base64} schemas={schemas} /> },
      !chosen && { title: "Size", width: 84, number: true, only: "wide", cell: (record) => <Amount value={record.value_bytes} as={bytes} /> },
    ]} />
  );
}
