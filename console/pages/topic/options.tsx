// The dialogs that set the settings of a topic.
import { useState } from "react";
import { api } from "../../api/client";
import type { Topic, TopicList } from "../../api/types";
import { useResource } from "../../api/use_resource";
import { Dialog, Field, useFields } from "../../ui/action";
import { counted } from "../../ui/format";
import { go, topicHref } from "../../ui/route";
import { Meaning } from "../../ui/setting";
import { UserText } from "../../ui/text";
import { meaningOf, parseSetting, withUnit } from "../../ui/units";

const LABELS = {
  partitions: "Partitions",
  replicas: "Replicas",
  retention_ms: "Retention by age, as 7d (0: no limit)",
  retention_bytes: "Retention by size of a partition, as 10 GB",
  retention_records: "Retention in records a partition (0: no limit)",
  segment_entries: "Records in a segment",
  fsync: "fsync: always, interval:MS or never",
  max_bytes_per_second: "Most bytes a second, as 5 MB",
};
type Option = keyof typeof LABELS;
const OPTIONS = Object.keys(LABELS) as Option[];

const KAFKA_NAME = /^(?!\.\.?$)[\w.-]+$/;

const POLICIES = {
  delete: "delete: keep records until their retention ends",
  compact: "compact: keep the newest record of each key",
  "compact,delete": "compact,delete: both",
};

/** The fields, and the options that the user has changed in them. `unset` is what an empty field stands for. */
function useOptions(shown: Option[], unset: (name: Option) => string, topic?: Topic) {
  const present = topic && { ...topic.options, partitions: topic.partitions };
  const textOf = (name: Option) => withUnit(name, String(present?.[name] ?? ""));
  const [initial] = useState(Object.fromEntries(OPTIONS.map((name) => [name, textOf(name)])) as Record<Option, string>);
  const [texts, bind] = useFields(initial);
  const changed = shown.filter((name) => texts[name].trim() !== "" && texts[name] !== initial[name])
    // Kafka writes -1 where these options have 0.
    .map((name) => ({ name, ...parseSetting(name, name.startsWith("retention_") && texts[name].trim() === "-1" ? "0" : texts[name]) }));
  return {
    query: Object.fromEntries(changed.map(({ name, value }) => [name, value])),
    words: changed.map(({ name, value }) => `${name}=${value}`),
    isValid: changed.every(({ error }) => !error),
    fields: (
      <div className="fields">
        {shown.map((name) => (
          <Field key={name} label={LABELS[name]}>
            <input {...bind(name)} placeholder={initial[name] || unset(name)} />
            <Meaning name={name} text={texts[name]} />
          </Field>
        ))}
      </div>
    ),
  };
}

function parseConfig(line: string): { name: string; value: string; error?: string } {
  const [name, ...value] = line.split("=").map((part) => part.trim());
  return name && value.join("") ? { name, ...parseSetting(name, value.join("=")) } : { name: line, value: "", error: "Write NAME=VALUE" };
}

export function CreateTopic({ close }: { close: () => void }) {
  const [{ name, policy, configs: text }, bind] = useFields({ name: "", policy: "delete", configs: "" });
  const list = useResource<TopicList>(api(["topics"], { max: 1 }), 0).data;
  const defaults: Partial<Record<Option, number>> = list?.defaults ?? {};
  const unset = (option: Option) => meaningOf(option, String(defaults[option])) || String(defaults[option] ?? "");
  const { query, isValid, fields } = useOptions(OPTIONS.slice(0, policy === "compact" ? 2 : 4), unset);
  const typed = text.split("\n").filter((line) => line.trim()).map(parseConfig);
  const wrong = typed.find(({ error }) => error);
  const configs = { ...(policy !== "delete" && { "cleanup.policy": policy }), ...Object.fromEntries(typed.map((one) => [one.name, one.value])) };
  const body = Object.keys(configs).length === 0 ? undefined : { configs };
  const words = Object.entries({ ...query, ...configs }).map((pair) => pair.join("="));
  return (
    <Dialog title="Create a topic" verb="Create" disabled={!name || !isValid || wrong !== undefined} done={() => go(topicHref(name))} close={close}
      call={{ method: "PUT", url: api(["topics", name || "NAME"], query), body }}
      cli={["topic", "create", name || "NAME", ...words]}>
      <Field label="Name"><input {...bind("name")} className="mono" /></Field>
      {name && !KAFKA_NAME.test(name) && (
        <p className="warning" role="status">
          Kafka&apos;s clients cannot see this topic: their names have only letters, digits, dots, underscores and dashes, and are neither . nor ..
        </p>
      )}
      <Field label="Cleanup policy">
        <select {...bind("policy")}>{Object.entries(POLICIES).map(([value, label]) => <option key={value} value={value}>{label}</option>)}</select>
      </Field>
      {fields}
      {list && Number(query.replicas) > list.coverage.nodes && (
        <p className="warning" role="status">
          The cluster has only {counted(list.coverage.nodes, "node")}. The topic has one replica on each node until more nodes join.
        </p>
      )}
      <Field label="More configs, a NAME=VALUE on each line">
        <textarea {...bind("configs")} className="mono" style={{ height: 52 }} placeholder="max.message.bytes=2 MB" />
        {wrong && <span className="problem" role="alert"><UserText text={wrong.name} />: {wrong.error}</span>}
      </Field>
    </Dialog>
  );
}

export function AlterTopic({ topic, close }: { topic: Topic; close: () => void }) {
  const unset = (name: Option) => (name === "fsync" || name === "segment_entries" ? "as the node" : "no limit");
  const { query, words, isValid, fields } = useOptions(OPTIONS, unset, topic);
  return (
    <Dialog title={<>Change <UserText text={topic.name} /></>} verb="Save" disabled={words.length === 0 || !isValid} close={close}
      call={{ method: "PATCH", url: api(["topics", topic.name], query) }} cli={["topic", "alter", topic.name, ...words]}
      confirmLosses={topic.name}>
      {fields}
      {"partitions" in query && <p className="warning">Partitions cannot be taken away again, and keys move to other partitions.</p>}
    </Dialog>
  );
}
