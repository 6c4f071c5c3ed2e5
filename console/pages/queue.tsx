// What a work queue has beyond other groups: its settings, failed records and dead letters.
import { useState } from "react";
import { api } from "../api/client";
import type { Group, RecordPage, Written } from "../api/types";
import { useResource } from "../api/use_resource";
import { Action, Dialog, Field, useFields } from "../ui/action";
import { counted, dateTime, plain, seconds, whole } from "../ui/format";
import { go, topicHref } from "../ui/route";
import { Table } from "../ui/table";
import { Facts, Failure, State, UserText } from "../ui/text";
import { TopicLink } from "./shared";
import { PREVIEW_BYTES, RecordTable, recordId } from "./topic/record_table";

type Settings = NonNullable<Group["settings"]>;

const DEAD_LETTERS_SHOWN = 20;

function SendBack({ group, chosen, done, close }: { group: Group; chosen: string; done: (sent: Written) => void; close: () => void }) {
  const [{ offsets }, bind] = useFields({ offsets: chosen });
  return (
    <Dialog title="Send dead letters back" verb="Send back" disabled={!offsets} done={done} close={close}
      call={{ method: "POST", url: api(["topics", group.topic, "groups", group.name, "redrive"], { offsets }) }}>
      <Field label="Offsets in the dead-letter topic, such as 3,7,10-20"><input {...bind("offsets")} className="mono" /></Field>
      <p>
        They are appended to <UserText text={group.topic} /> as new records, each to the partition that it came from, so{" "}
        <b>its other groups see them again</b>. They also stay in the dead-letter topic.
      </p>
    </Dialog>
  );
}

function DeadLetters({ group, topic }: { group: Group; topic: string }) {
  const query = { partition: 0, from: -DEAD_LETTERS_SHOWN, preview: PREVIEW_BYTES };
  const { data, error } = useResource<RecordPage>(api(["topics", topic, "records"], query));
  const [ticked, setTicked] = useState<number[]>([]);
  const [sent, setSent] = useState<number>();
  const done = ({ written }: Written) => {
    setSent(written);
    setTicked([]);
  };
  const tick = (offset: number) => setTicked(ticked.includes(offset) ? ticked.filter((other) => other !== offset) : [...ticked, offset]);
  const chosen = [...ticked].sort((a, b) => a - b).join(",");
  return (
    <>
      <div className="bar section">
        <h2>Latest dead letters</h2>
        <span className="grow" role="status">{sent !== undefined && <State tone="good">{counted(sent, "record")} sent back</State>}</span>
        <Action label="Send back…" dialog={(close) => <SendBack group={group} chosen={chosen} done={done} close={close} />} />
      </div>
      {error?.status === 404 ? <div className="empty">No record has died.</div> : <Failure error={error} />}
      <RecordTable topic={topic} records={data?.records.toReversed()} empty="No record has died."
        open={(record) => go(topicHref(topic, { record: recordId(record) }))}
        tick={({ offset }) => (
          <input type="checkbox" aria-label={`Choose ${offset}`} checked={ticked.includes(offset)} onChange={() => tick(offset)} />
        )} />
    </>
  );
}

export function Queue({ group, settings }: { group: Group; settings: Settings }) {
  const link = ({ partition, offset }: { partition: number; offset: number }) =>
    topicHref(group.topic, { partition, from: offset, record: `${partition}:${offset}` });
  return (
    <>
      <h2>Queue</h2>
      <Facts facts={{
        Lease: plain(seconds(settings.visible / 1000)),
        Tries: settings.tries || "no limit",
        "Delay of a retry": plain(seconds(settings.delay / 1000)),
        "Most in flight": whole(settings.inflight),
        "Dead-letter topic": settings.dead ? <TopicLink name={settings.dead} /> : "none",
      }} />
      <h2>Failed records</h2>
      <Table label="Failed records" rows={group.failures} id={link} open={(row) => go(link(row))} empty="No record waits for another try." columns={[
        { title: "Partition", only: "wide", cell: (row) => row.partition },
        { title: "Offset", cell: (row) => <a href={link(row)}>{row.offset}</a> },
        { title: "Tries", cell: (row) => row.attempts },
        { title: "Due", width: 240, cell: (row) => (row.due_ms > Date.now() ? dateTime(row.due_ms) : "now") },
      ]} />
      {settings.dead && <DeadLetters group={group} topic={settings.dead} />}
    </>
  );
}
