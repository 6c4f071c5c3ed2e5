// The Kafka configs of a topic, and their defaults for the whole cluster.
import { api } from "../api/client";
import { useSession } from "../api/session";
import type { Defaults, Topic } from "../api/types";
import { useResource } from "../api/use_resource";
import { Action, Dialog, Field, needsAcl, useFields } from "../ui/action";
import { Meaning } from "../ui/setting";
import { Table } from "../ui/table";
import { Failure, UserText } from "../ui/text";
import { meaningOf, parseSetting, withUnit } from "../ui/units";

type Config = Topic["configs"][0];

const SOURCES = { topic: "set", cluster: "default of the cluster", creation: "default at creation", default: "default" };
const sourceOf = (config: Config) => (config.has_effect ? SOURCES[config.source] : "stored, without effect");

function AlterConfig({ topic, config, close }: { topic?: string; config: Config; close: () => void }) {
  const { name } = config;
  const { clusterName } = useSession();
  const isSet = topic === undefined ? config.source === "cluster" : !config.is_default;
  const [{ value: text }, bind] = useFields({ value: isSet ? withUnit(name, config.value) : "" });
  const { value, error } = parseSetting(name, text);
  const byDefault = config.default ?? "";
  const meaning = meaningOf(name, byDefault);
  // The API tells the default that a topic would get, which is the cluster's own value.
  const empty = topic === undefined && isSet ? "Empty removes it" : `Empty is the default: ${byDefault || "none"}${meaning && ` (${meaning})`}`;
  return (
    <Dialog title={<UserText text={name} />} verb="Save" disabled={error !== undefined} close={close} confirmLosses={topic ?? clusterName}
      call={{ method: "PATCH", url: api(topic === undefined ? ["defaults"] : ["topics", topic]), body: { configs: { [name]: value || null } } }}
      cli={[...(topic === undefined ? ["defaults"] : ["topic", "alter", topic]), `${name}=${value}`]}>
      <p>{config.description}</p>
      <Field label={`Value. ${empty}`}>
        <input {...bind("value")} className="mono" placeholder={topic === undefined && isSet ? "" : withUnit(name, byDefault)} />
        <Meaning name={name} text={text} />
      </Field>
    </Dialog>
  );
}

/** Without `topic`, of the cluster. */
export function ConfigTable({ topic, configs, lacks }: { topic?: string; configs?: Config[]; lacks?: string | false }) {
  return (
    <div className="configs">
      <Table label="All settings" rows={configs} id={(config) => config.name} empty={needsAcl("describe_configs topic")} columns={[
        { title: "Name", cell: (config) => <UserText text={config.name} /> },
        { title: "Value", cell: (config) => <><UserText text={config.value} /><div className="narrow muted">{sourceOf(config)}</div></> },
        { title: "Meaning", only: "wide", cell: (config) => meaningOf(config.name, config.value) },
        { title: "Source", only: "wide", cell: (config) => <span className="muted">{sourceOf(config)}</span> },
        { title: "", width: 52, cell: (config) => (
          <Action label="Edit" className="plain" lacks={lacks} dialog={(close) => <AlterConfig topic={topic} config={config} close={close} />} />
        ) },
      ]} />
    </div>
  );
}

export function DefaultsPage() {
  const { data, error } = useResource<Defaults>(api(["defaults"]));
  return (
    <>
      <h1>Defaults of topics</h1>
      <p className="muted">A default of the cluster applies to every topic that has no value of its own, also to those that exist.</p>
      <Failure error={error} />
      <ConfigTable configs={data?.settings} />
    </>
  );
}
