import type { ReactNode } from "react";
import { api } from "../api/client";
import { useSession } from "../api/session";
import type { TopicList, TopicRow } from "../api/types";
import { useResource } from "../api/use_resource";
import { Action, curlLine } from "../ui/action";
import { Sparkline } from "../ui/chart";
import { bytes, count, rate, whole } from "../ui/format";
import { go, topicHref, useRoute } from "../ui/route";
import { ListFilter, Pager, Table } from "../ui/table";
import { Amount, Command, Failure, State } from "../ui/text";
import { CoverageNote, LagTime, TopicLink } from "./shared";
import { CreateTopic } from "./topic/options";
import { RestoreAction } from "./topic/restore";

export function Health({ health }: { health: TopicRow["health"] }) {
  if (health === "healthy") return <State tone="muted">healthy</State>;
  return health === "under_replicated" ? <State tone="warning">under-replicated</State> : <State tone="bad">{health}</State>;
}

export function NoTopics() {
  const session = useSession();
  return (
    <>
      There are no topics yet. <Action label="Create the first" dialog={(close) => <CreateTopic close={close} />} />
      <Command line={curlLine({ method: "PUT", url: api(["topics", "logs"]) }, session)} />
    </>
  );
}

export function TopicTable({ topics, brief = false, sort, empty }: { topics?: TopicRow[]; brief?: boolean; sort?: string; empty: ReactNode }) {
  return (
    <Table label="Topics" rows={topics} id={(topic) => topic.name} open={(topic) => go(topicHref(topic.name))} sort={sort} empty={empty} columns={[
      { title: "Topic", sort: "name", cell: (topic) => <TopicLink name={topic.name} /> },
      !brief && { title: "State", sort: "health", width: 150, only: "wide", cell: (topic) => <Health health={topic.health} /> },
      !brief && { title: "Partitions", sort: "partitions", width: 96, number: true, only: "wide", cell: (topic) => whole(topic.partitions) },
      !brief && { title: "Replicas", width: 80, number: true, only: "widest", cell: (topic) => topic.replicas },
      !brief && { title: "Records", sort: "records", width: 96, number: true, only: "widest",
        cell: (topic) => <Amount value={topic.records} as={count} /> },
      !brief && { title: "Size", sort: "bytes", width: 88, number: true, cell: (topic) => <Amount value={topic.bytes} as={bytes} /> },
      { title: "In", sort: "rate", width: 88, number: true, cell: (topic) => <Amount value={topic.rates.records_in} as={rate} /> },
      { title: "Trend", width: 96, only: "wide", cell: (topic) => <Sparkline values={topic.recent_records_in} /> },
      { title: "Out", width: 88, number: true, only: brief ? undefined : "widest",
        cell: (topic) => <Amount value={topic.rates.records_out} as={rate} /> },
      !brief && { title: "Worst lag", sort: "lag", width: 104, number: true, only: "wide",
        cell: (topic) => <LagTime value={topic.groups > 0 ? topic.lag_seconds : null} /> },
    ]} />
  );
}

export function TopicsPage() {
  const { q, sort = "name", skip } = useRoute().query;
  const { data, error } = useResource<TopicList>(api(["topics"], { q, sort, skip }));
  return (
    <>
      <div className="bar">
        <h1>Topics <span className="muted">{data && whole(data.total)}</span></h1>
        <ListFilter label="Filter topics" />
        <CoverageNote coverage={data?.coverage} />
        <span className="grow" />
        <a href="#/defaults">Defaults</a>
        <RestoreAction />
        <Action label="Create topic" className="primary" dialog={(close) => <CreateTopic close={close} />} />
      </div>
      <Failure error={error} />
      <TopicTable topics={data?.topics} sort={sort} empty={q || skip ? "No topic matches." : <NoTopics />} />
      <Pager total={data?.total} />
    </>
  );
}
