import type { ReactNode } from "react";
import { api } from "../api/client";
import type { GroupList, GroupRow } from "../api/types";
import { useResource } from "../api/use_resource";
import { counted, quoted, whole } from "../ui/format";
import { go, groupHref, href, useRoute } from "../ui/route";
import { ListFilter, Pager, Table } from "../ui/table";
import { Absent, Command, Failure, State, UserText } from "../ui/text";
import { CoverageNote, LagRecords, LagTime, TopicLink } from "./shared";

const KINDS = {
  cursor: "A position of text or HTTP clients",
  queue: "A work queue",
  kafka: "A consumer group with Kafka's classic protocol",
  consumer: "A consumer group with the protocol of KIP-848",
  share: "A share group",
};

/** The word of walrus-cli and the metrics. */
export function Kind({ group: { kind, type } }: { group: Pick<GroupRow, "kind" | "type"> }) {
  const word = type === undefined || type === "classic" ? kind : type;
  return <span title={KINDS[word]}>{word}</span>;
}

/** Empty matters only while records wait for a group that is in use. */
export function GroupState({ group: { state, lag_records, inactive } }: { group: Pick<GroupRow, "state" | "lag_records" | "inactive"> }) {
  if (state === undefined) return null;
  const isHarmless = state === "Empty" && (lag_records === 0 || inactive);
  return <State tone={state === "Stable" ? "good" : isHarmless ? "muted" : "warning"}>{state}</State>;
}

export function LagOfGroup({ group: { lag_records, partitions_without_offset = 0 } }: { group: GroupRow }) {
  const title = `No offset yet in ${counted(partitions_without_offset, "partition")}: all their records count`;
  return <><LagRecords value={lag_records} />{partitions_without_offset > 0 && <span title={title}>*</span>}</>;
}

const hasPage = (group: GroupRow) => Boolean(group.topic && group.name);
const otherTopics = ({ topic_count = 1 }: GroupRow) => topic_count - 1;
const pageOf = (group: GroupRow) => (otherTopics(group) > 0 ? href(["groups", group.name], { kind: group.kind }) : groupHref(group));

function TopicsOfGroup({ group }: { group: GroupRow }) {
  if (otherTopics(group) > 0) return <>{counted(otherTopics(group) + 1, "topic")}</>;
  return group.topic ? <TopicLink name={group.topic} /> : <Absent>none</Absent>;
}

function GroupName({ group }: { group: GroupRow }) {
  if (group.name === "") return <Absent>no group id</Absent>;
  return hasPage(group) ? <a href={pageOf(group)}><UserText text={group.name} /></a> : <UserText text={group.name} />;
}

const activityOf = ({ kind, leased = 0, failed = 0 }: GroupRow) => (kind === "queue" ? `${whole(leased)} leased, ${whole(failed)} failed` : "");

export function GroupTable({ groups, brief = false, sort, empty }: { groups?: GroupRow[]; brief?: boolean; sort?: string; empty: ReactNode }) {
  return (
    <Table label="Groups" rows={groups} id={pageOf} open={(group) => hasPage(group) && go(pageOf(group))} sort={sort} empty={empty} columns={[
      { title: "Group", sort: "name", cell: (group) => <GroupName group={group} /> },
      { title: "Topic", sort: "topic", cell: (group) => <TopicsOfGroup group={group} /> },
      !brief && { title: "Kind", width: 96, only: "wide", cell: (group) => <Kind group={group} /> },
      !brief && { title: "State", width: 176, only: "wide", cell: (group) => <GroupState group={group} /> },
      !brief && { title: "Members", width: 84, number: true, only: "wide", cell: (group) => group.members },
      !brief && { title: "Activity", width: 168, only: "widest", cell: activityOf },
      { title: "Lag in records", width: 112, number: true, only: "wide", cell: (group) => <LagOfGroup group={group} /> },
      { title: "Lag in time", sort: "lag", width: 104, number: true, cell: (group) => <LagTime value={group.lag_seconds} inactive={group.inactive} /> },
    ]} />
  );
}

/** All groups, or with `topic` those that read it. */
export function GroupsPage({ topic }: { topic?: string }) {
  const { q, sort = "lag", skip } = useRoute().query;
  const { data, error } = useResource<GroupList>(api(["groups"], { q, topic, merge: true, sort, skip }));
  const none = <>A group appears here once it has read or has members.<Command line={`walrus-cli consume ${quoted(topic ?? "logs")} --group audit`} /></>;
  return (
    <>
      <div className="bar">
        {topic === undefined && <h1>Groups <span className="muted">{data && whole(data.total)}</span></h1>}
        <ListFilter label="Filter groups" />
        <CoverageNote coverage={data?.coverage} />
        <span className="grow" />
        <a href={href(["transactions"], { topic })}>Transactions</a>
      </div>
      <Failure error={error} />
      <GroupTable groups={data?.groups} sort={sort} empty={q || skip ? "No group matches." : none} />
      <Pager total={data?.total} />
    </>
  );
}
