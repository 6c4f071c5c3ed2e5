import { useEffect, useState } from "react";
import { api, get, send } from "../../api/client";
import type { PartitionList, Topic } from "../../api/types";
import { Action, Dialog } from "../../ui/action";
import { byteRate, bytes, counted, Measure, plain, seconds, whole } from "../../ui/format";
import { CountedLosses, usePreview } from "../../ui/losses";
import { go } from "../../ui/route";
import { Facts, Failure, UserText } from "../../ui/text";
import { ConfigTable } from "../configs";
import { AlterTopic } from "./options";
import { RestoreAction } from "./restore";

const limit = (value: number | null, as: (value: number) => Measure) => (value === null ? "no limit" : plain(as(value)));

/** The most that one request lists. */
const PARTITIONS_OF_PAGE = 1000;

type Extent = { partition: number; start: number; end: number };

async function readExtents(topic: string, signal: AbortSignal): Promise<Extent[]> {
  const extents: Extent[] = [];
  for (;;) {
    const { partitions } = await get<PartitionList>(api(["topics", topic, "partitions"], { skip: extents.length, max: PARTITIONS_OF_PAGE }), signal);
    for (const { partition, start, end } of partitions) {
      if (end === null) throw new Error(`Partition ${partition} has not told where it ends.`);
      extents.push({ partition, start, end });
    }
    if (partitions.length < PARTITIONS_OF_PAGE) return extents;
  }
}

/** It deletes the records that are there when it opens. */
function EmptyTopic({ topic: { name }, close }: { topic: Topic; close: () => void }) {
  const [{ extents, error }, setKnown] = useState<{ extents?: Extent[]; error?: Error }>({});
  useEffect(() => {
    const running = new AbortController();
    void readExtents(name, running.signal).then((found) => ({ extents: found }), (failure: Error) => ({ error: failure }))
      .then((answer) => running.signal.aborted || setKnown(answer));
    return () => running.abort();
  }, [name]);
  const trim = (partition: number, before: number) => ({ method: "POST", url: api(["topics", name, "trim"], { partition, before }) }) as const;
  const trimAll = async () => {
    for (const { partition, end } of extents ?? []) {
      await send(trim(partition, end)).catch((failure: Error) => {
        throw partition === 0 ? failure : new Error(`Only the partitions before ${partition} were emptied: ${failure.message}`);
      });
    }
  };
  const records = extents?.reduce((sum, { start, end }) => sum + end - start, 0) ?? 0;
  return (
    <Dialog title={<>Empty <UserText text={name} /></>} verb="Empty" confirm={name} disabled={!extents} close={close} call={trim(0, 0)} perform={trimAll}
      cli={["topic", "trim", name, "--before", "latest"]}>
      {extents && (
        <p className="warning">
          This deletes all records of {counted(extents.length, "partition")}, up to {whole(records)}, also those that no group has read.
        </p>
      )}
      {!extents && (error ? <Failure error={error} /> : <p role="status">Counting…</p>)}
      <p>Records that are written from now on stay. So do the topic, its settings and its groups, and offsets go on counting.</p>
    </Dialog>
  );
}

function DeleteTopic({ topic, close }: { topic: Topic; close: () => void }) {
  const call = { method: "DELETE", url: api(["topics", topic.name]) } as const;
  return (
    <Dialog title={<>Delete <UserText text={topic.name} /></>} verb="Delete" confirm={topic.name} done={() => go("#/topics")} close={close}
      call={call} cli={["topic", "delete", topic.name]}>
      <p>This deletes all its records, and the positions of its groups.</p>
      <CountedLosses {...usePreview(call)} />
    </Dialog>
  );
}

export function SettingsTab({ topic }: { topic: Topic }) {
  const { options, allowed } = topic;
  return (
    <>
      <div className="bar">
        <h2 className="grow">Options</h2>
        <Action label="Change" lacks={!allowed.alter && !allowed.alter_configs && "alter_configs topic"}
          dialog={(close) => <AlterTopic topic={topic} close={close} />} />
        <RestoreAction topic={topic.name} />
        <Action label="Empty topic" className="danger" lacks={!allowed.delete && "delete topic"}
          dialog={(close) => <EmptyTopic topic={topic} close={close} />} />
        <Action label="Delete topic" className="danger" lacks={!allowed.delete && "delete topic"}
          dialog={(close) => <DeleteTopic topic={topic} close={close} />} />
      </div>
      <Facts facts={{
        Partitions: whole(topic.partitions),
        Replicas: options.replicas,
        "Retention by age": limit(options.retention_ms, (ms) => seconds(ms / 1000)),
        "Retention by size": limit(options.retention_bytes, bytes),
        "Retention by records": limit(options.retention_records, (records) => [whole(records), ""]),
        "Records in a segment": options.segment_entries === null ? "as the node" : whole(options.segment_entries),
        fsync: options.fsync ?? "as the node",
        "Write rate": limit(options.max_bytes_per_second, byteRate),
      }} />
      <h2>All settings</h2>
      <ConfigTable topic={topic.name} configs={topic.configs} lacks={!allowed.alter_configs && "alter_configs topic"} />
    </>
  );
}
