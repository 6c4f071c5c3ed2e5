// One record in full, beside the table.
import { useEffect, useMemo, useState } from "react";
import { api, request } from "../../api/client";
import type { LogRecord, RecordPage, Topic, Written } from "../../api/types";
import { useResource } from "../../api/use_resource";
import { bytesOf } from "../../decode/bytes";
import { DeadLetter, deadLetterOf } from "../../decode/dead_letter";
import { Action, Dialog, needsAcl } from "../../ui/action";
import { BytesLine, BytesView } from "../../ui/bytes_view";
import { saveFile } from "../../ui/download";
import { bytes, dateTime, plain } from "../../ui/format";
import { setQuery, topicHref } from "../../ui/route";
import { Copy, Facts, Failure, UserText } from "../../ui/text";
import { useSchemasOf } from "./record_table";

const MAX_SHOWN_BYTES = 1024 * 1024;

async function download(topic: string, { partition, offset }: LogRecord): Promise<void> {
  const response = await request(api(["topics", topic, "records", offset], { partition }));
  saveFile(await response.blob(), `${topic}-${partition}-${offset}.bin`);
}

function SendAgain({ topic, record, close }: { topic: string; record: LogRecord; close: () => void }) {
  const { partition, key, key_base64, headers, value, value_base64 } = record;
  const body = JSON.stringify({ key, key_base64, headers, value, value_base64 });
  return (
    <Dialog<Written> title={`Send record ${record.offset} again`} verb="Send" close={close}
      call={{ method: "POST", url: api(["topics", topic, "records"], { partition }), body }}
      done={({ partitions: [{ offset }] }) => setQuery({ record: `${partition}:${offset}` })}>
      <p>A copy is appended to the same partition. Every group will read it.</p>
    </Dialog>
  );
}

function SendBack({ from, record, letter, close }: { from: Topic; record: LogRecord; letter: DeadLetter; close: () => void }) {
  const { data: target, error } = useResource<Topic>(api(["topics", letter.topic]), 0);
  const { offset, key, key_base64, value, value_base64 } = record;
  const hasKey = bytesOf(key, key_base64) !== null;
  // Without a partition, the node chooses by the key.
  const partition = letter.partition !== undefined && letter.partition < (target?.partitions ?? 0) ? letter.partition : hasKey ? undefined : 0;
  const body = JSON.stringify({ key, key_base64, headers: letter.headers, value, value_base64 });
  const sent = ({ partitions: [place] }: Written) => (
    <p>
      It is <a href={topicHref(letter.topic, { record: `${place.partition}:${place.offset}` })}>offset {place.offset} in partition {place.partition}</a>
      {" "}of <UserText text={letter.topic} /> now.
    </p>
  );
  return (
    <Dialog<Written> title={<>Send record {offset} back to <UserText text={letter.topic} /></>} verb="Send back" close={close} result={sent}
      disabled={!target?.allowed.write} call={{ method: "POST", url: api(["topics", letter.topic, "records"], { partition }), body }}
      cli={from.partitions === 1 ? ["redrive", from.name, "--from", String(offset), "--until", String(offset + 1)] : undefined}>
      <p>
        It is appended to {partition === undefined ? "the partition of its key" : `partition ${partition}`} without the headers about its
        failure, and <b>every group of that topic will read it</b>. It also stays here.
      </p>
      <Failure error={target?.allowed.write === false ? new Error(needsAcl("write topic")) : error} />
    </Dialog>
  );
}

function Contents({ topic, record }: { topic: Topic; record: LogRecord }) {
  const schemas = useSchemasOf(topic.name, [record]);
  const letter = deadLetterOf(record);
  const isDeadLetter = letter.topic !== "" && letter.topic !== topic.name;
  const value = useMemo(() => bytesOf(record.value, record.value_base64), [record]);
  const [error, setError] = useState<Error>();
  const { partition, offset } = record;
  const link = new URL(topicHref(topic.name, { partition, from: offset, record: `${partition}:${offset}` }), location.href).href;
  return (
    <>
      <Facts facts={{
        Time: dateTime(record.timestamp_ms),
        Size: plain(bytes(record.value_bytes)),
        Key: <BytesLine bytes={bytesOf(record.key, record.key_base64)} schemas={schemas} />,
      }} />
      {record.headers && <h3>Headers</h3>}
      {record.headers?.map((header, index) => (
        <pre key={index}>
          <span className="accent"><BytesLine bytes={bytesOf(header.name, header.name_base64)} schemas={schemas} /></span>:{" "}
          <BytesLine bytes={bytesOf(header.value, header.value_base64)} schemas={schemas} />
        </pre>
      ))}
      <BytesView bytes={value} size={record.value_bytes} schemas={schemas} />
      <div className="bar below">
        <button disabled={value === null} onClick={() => download(topic.name, record).catch(setError)}>Download</button>
        <Copy text={link} label="Copy link" />
        {!record.truncated && isDeadLetter && (
          <Action label="Send back" dialog={(close) => <SendBack from={topic} record={record} letter={letter} close={close} />} />
        )}
        {!record.truncated && !isDeadLetter && (
          <Action label="Send again" lacks={!topic.allowed.write && "write topic"}
            dialog={(close) => <SendAgain topic={topic.name} record={record} close={close} />} />
        )}
      </div>
      <Failure error={error} />
    </>
  );
}

const closePane = () => setQuery({ record: null });

/** `id`: partition and offset, as in "0:12". */
export function RecordPane({ topic, id }: { topic: Topic; id: string }) {
  const [partition, offset] = id.split(":");
  const query = { partition, from: offset, max: 1, preview: MAX_SHOWN_BYTES };
  const { data, error, isCurrent } = useResource<RecordPage>(api(["topics", topic.name, "records"], query), 0);
  const record = data?.records.find((one) => !isCurrent || one.offset === Number(offset));
  useEffect(() => {
    const press = (event: KeyboardEvent) => event.key === "Escape" && !document.querySelector("dialog") && closePane();
    document.addEventListener("keydown", press);
    return () => document.removeEventListener("keydown", press);
  }, []);
  return (
    <aside className="pane" aria-label="Record">
      <div className="bar">
        <h2 className="grow">Offset {record?.offset ?? offset} <span className="muted">in partition {record?.partition ?? partition}</span></h2>
        <button onClick={closePane}>Close</button>
      </div>
      <Failure error={error} />
      {record && <Contents key={`${record.partition}:${record.offset}`} topic={topic} record={record} />}
      {data && !record && isCurrent && <p className="muted">There is no record at this offset.</p>}
    </aside>
  );
}
