import { api } from "../../api/client";
import type { Topic } from "../../api/types";
import { Action, Dialog } from "../../ui/action";
import { byteRate, bytes, Measure, plain, seconds, whole } from "../../ui/format";
import { CountedLosses } from "../../ui/losses";
import { go } from "../../ui/route";
import { Table } from "../../ui/table";
import { Facts, UserText } from "../../ui/text";
import { meaningOf } from "../../ui/units";
import { AlterConfig, AlterTopic } from "./options";

const limit = (value: number | null, as: (value: number) => Measure) => (value === null ? "no limit" : plain(as(value)));

const SOURCES = { topic: "set", cluster: "default of the cluster", creation: "default at creation", default: "default" };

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
      <Table label="All settings" rows={topic.configs} id={(config) => config.name} empty="Needs the right: describe_configs topic" columns={[
        { title: "Name", width: 256, cell: (config) => <UserText text={config.name} /> },
        { title: "Value", cell: (config) => <UserText text={config.value} /> },
        { title: "Meaning", only: "wide", cell: (config) => meaningOf(config.name, config.value) },
        { title: "Source", only: "wide",
          cell: (config) => <span className="muted">{config.has_effect ? SOURCES[config.source] : "stored, without effect"}</span> },
        { title: "", width: 64, cell: (config) => (
          <Action label="Edit" className="plain" lacks={!allowed.alter_configs && "alter_configs topic"}
            dialog={(close) => <AlterConfig topic={topic.name} config={config} close={close} />} />
        ) },
      ]} />
    </>
  );
}
