// A topic's heading and tabs.
import { api } from "../../api/client";
import type { Topic } from "../../api/types";
import { useResource } from "../../api/use_resource";
import { Action } from "../../ui/action";
import { bytes, counted, plain, rate } from "../../ui/format";
import { setQuery, topicHref, useRoute } from "../../ui/route";
import { Failure, UserText } from "../../ui/text";
import { Connections } from "../connections";
import { GroupsPage } from "../groups";
import { HistoryCharts } from "../history";
import { Health } from "../topics";
import { HeldBackNote } from "../transactions";
import { RecordsTab } from "./records";
import { SegmentsTab } from "./segments";
import { SettingsTab } from "./settings";
import { WriteFile, WriteRecord } from "./write";

const TABS = { records: "Records", segments: "Segments", groups: "Groups", clients: "Clients", settings: "Settings" };

function Tab({ tab, topic }: { tab: string; topic: Topic }) {
  switch (tab) {
    case "segments": return <SegmentsTab topic={topic} />;
    case "groups": return <GroupsPage topic={topic.name} />;
    case "clients": return <><Connections topic={topic.name} /><HistoryCharts title="Traffic" of={{ topic: topic.name }} /></>;
    case "settings": return <SettingsTab topic={topic} />;
    default: return <RecordsTab topic={topic} />;
  }
}

export function TopicPage({ name }: { name: string }) {
  const { tab = "records" } = useRoute().query;
  const { data: topic, error } = useResource<Topic>(api(["topics", name]));
  const write = (close: () => void) => <WriteRecord topic={name} close={close} done={(record) => tab === "records" && setQuery({ record })} />;
  return (
    <>
      <div className="bar">
        <h1><UserText text={name} /></h1>
        {topic && (
          <>
            {topic.health !== "healthy" && <Health health={topic.health} />}
            <span className="muted summary">
              {counted(topic.partitions, "partition")} · {counted(topic.records, "record")} · {plain(bytes(topic.bytes))} ·{" "}
              {plain(rate(topic.rates.records_in ?? 0))} in · {plain(rate(topic.rates.records_out ?? 0))} out
            </span>
            <span className="grow" />
            <Action label="Write a record" lacks={!topic.allowed.write && "write topic"} dialog={write} />
            <Action label="Write a file" lacks={!topic.allowed.write && "write topic"} dialog={(close) => <WriteFile topic={name} close={close} />} />
          </>
        )}
      </div>
      <Failure error={error} />
      {topic && (
        <>
          {topic.records === 0 && topic.bytes > 0 && topic.health === "healthy" && (
            <p className="muted">Deleted records count toward the size until their whole segment is deleted.</p>
          )}
          <HeldBackNote topic={name} />
          <nav className="tabs" aria-label="Tabs">
            {Object.entries(TABS).map(([each, label]) => (
              <a key={each} href={topicHref(name, { tab: each !== "records" && each })} aria-current={each === tab ? "page" : undefined}>{label}</a>
            ))}
          </nav>
          <Tab tab={tab} topic={topic} />
        </>
      )}
    </>
  );
}
