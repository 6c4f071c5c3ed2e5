import { useState } from "react";
import { api } from "../../api/client";
import type { Written } from "../../api/types";
import { Check, Dialog, Field, useFields } from "../../ui/action";
import { UserText } from "../../ui/text";
import { partitionName } from "../shared";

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
