import { useState } from "react";
import { api } from "../../api/client";
import type { Written } from "../../api/types";
import { Check, Dialog, Field, useFields } from "../../ui/action";
import { bytes, counted, plain } from "../../ui/format";
import { UserText } from "../../ui/text";
import { partitionName } from "../shared";

/** What the API takes in one request. */
const MAX_FILE_BYTES = 24 * 2 ** 20;

export function WriteFile({ topic, close }: { topic: string; close: () => void }) {
  const [file, setFile] = useState<File>();
  const [keepsTimes, setKeepsTimes] = useState(true);
  const isTooLarge = file !== undefined && file.size > MAX_FILE_BYTES;
  return (
    <Dialog<Written> title={<>Write a file to <UserText text={topic} /></>} verb="Write" disabled={!file || isTooLarge} close={close}
      call={{ method: "POST", url: api(["topics", topic, "records"], { keep_times: keepsTimes, repartition: true }),
        body: file ?? new File([], "FILE") }}
      result={({ written, partitions }) => <p>{counted(written, "record")} written to {counted(partitions.length, "partition")}.</p>}>
      <p>
        Each line is a record, such as <code>{'{"key": "a", "value": "b"}'}</code>, as <code>walrus-cli tail --format json</code> writes them.
        Records from a topic with another number of partitions are placed by their keys. If a line is wrong, nothing is written.
      </p>
      <Field label="File"><input type="file" name="file" onChange={(event) => setFile(event.target.files?.[0])} /></Field>
      <Check label="Keep the timestamps that the lines have" checked={keepsTimes} set={setKeepsTimes} />
      {isTooLarge && (
        <p className="problem" role="alert">The limit is {plain(bytes(MAX_FILE_BYTES))}. Use <code>walrus-cli produce --format json</code>.</p>
      )}
    </Dialog>
  );
}

/** `done` gets the id of the new record. */
export function WriteRecord({ topic, done, close }: { topic: string; done: (record: string) => void; close: () => void }) {
  const [fields, bind] = useFields({ value: "", key: "", partition: "", headers: "" });
  const [isNull, setNull] = useState(false);
  const lines = fields.headers.split("\n").filter((line) => line.trim());
  const wrongLine = lines.find((line) => line.indexOf("=") < 1);
  const headers = lines.map((line) => {
    const [name, ...value] = line.split("=");
    return { name, value: value.join("=") };
  });
  const record = { ...(fields.key && { key: fields.key }), ...(headers.length > 0 && { headers }), value: isNull ? null : fields.value };
  const isPlain = Object.keys(record).length === 1 && !isNull && /^\d*$/.test(fields.partition) && !fields.value.startsWith("-");
  return (
    <Dialog<Written> title={<>Write to <UserText text={topic} /></>} verb="Write" disabled={wrongLine !== undefined} close={close}
      call={{ method: "POST", url: api(["topics", topic, "records"], { partition: fields.partition }), body: JSON.stringify(record) }}
      cli={isPlain ? ["append", partitionName(topic, Number(fields.partition)), fields.value] : undefined}
      done={({ partitions: [{ partition, offset }] }) => done(`${partition}:${offset}`)}>
      <Field label="Value"><textarea {...bind("value")} className="mono" disabled={isNull} /></Field>
      <Check label="Null: no value at all" checked={isNull} set={setNull} />
      <div className="fields">
        <Field label="Key"><input {...bind("key")} className="mono" placeholder="none" /></Field>
        <Field label="Partition"><input {...bind("partition")} inputMode="numeric" placeholder="by the key" /></Field>
      </div>
      <Field label="Headers, a NAME=VALUE on each line"><textarea {...bind("headers")} className="mono" style={{ height: 52 }} /></Field>
      {wrongLine !== undefined && <p className="problem" role="alert">This line is not NAME=VALUE: <UserText text={wrongLine} /></p>}
    </Dialog>
  );
}
