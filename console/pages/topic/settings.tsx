import { api, send } from "../../api/client";
import type { Topic } from "../../api/types";
import { Action, Dialog } from "../../ui/action";
import { byteRate, bytes, counted, Measure, plain, seconds, whole } from "../../ui/format";
import { CountedLosses } from "../../ui/losses";
import { go } from "../../ui/route";
import { Facts, UserText } from "../../ui/text";
import { ConfigTable } from "../configs";
import { AlterTopic } from "./options";
import { RestoreAction } from "./restore";

const limit = (value: number | null, as: (value: number) => Measure) => (value === null ? "no limit" : plain(as(value)));

function EmptyTopic({ topic: { name, partitions, records }, close }: { topic: Topic; close: () => void }) {
  const trim = (partition: number) => ({ method: "POST", url: api(["topics", name, "trim"], { partition, before: "latest" }) }) as const;
  const trimAll = async () => {
    for (let partition = 0; partition < partitions; partition++) {
      await send(trim(partition)).catch((error: Error) => {
        throw partition === 0 ? error : new Error(`Only the partitions before ${partition} were emptied: ${error.message}`);
      });
    }
  };
  return (
    <Dialog title={<>Empty <UserText text={name} /></>} verb="Empty" confirm={name} close={close} call={trim(0)} perform={trimAll}
      cli={["topic", "trim", name, "--before", "latest"]}>
      <p className="warning">This deletes all records of {counted(partitions, "partition")}, about {whole(records)}, also those that no group has read.</p>
      <p>The topic, its settings and its groups stay, and offsets go on counting.</p>
    </Dialog>
  );
}

function DeleteTopic({ topic, close }: { topic: Topic; close: () => void }) {
  const call = { method: "DELETE", url: api(["topics", topic.name]) } as const;
  return (
    <Dialog title={<>Delete <UserText text={topic.name} /></>} verb="Delete" confirm={topic.name} done={() => go("#/topics")} close={close}
      call={call} cli={["topic", "delete", topic.name]}>
      <p>This deletes all its records, and the positions of its groups.</p>
      <CountedLosses call={call} />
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
