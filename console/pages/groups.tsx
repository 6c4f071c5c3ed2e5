import type { ReactNode } from "react";
import { api } from "../api/client";
import type { GroupList, GroupRow } from "../api/types";
import { useResource } from "../api/use_resource";
import { counted, quoted, whole } from "../ui/format";
import { go, groupHref, href, useRoute } from "../ui/route";
import { ListFilter, Pager, Table } from "../ui/table";
import { Command, Failure, UserText } from "../ui/text";
import { CoverageNote, LagRecords, LagTime, TopicLink } from "./shared";

const KINDS = { cursor: "cursor", queue: "work queue", kafka: "Kafka group", classic: "Kafka group", consumer: "KIP-848 group", share: "share group" };

export const kindOf = ({ kind, type }: Pick<GroupRow, "kind" | "type">) => KINDS[type ?? kind];

function activityOf({ kind, members, leased = 0, failed = 0 }: GroupRow): string {
  if (kind !== "queue") return members === undefined ? "" : counted(members, "member");
  return `${whole(leased)} leased, ${members === undefined ? `${whole(failed)} failed` : counted(members, "member")}`;
}

export function GroupTable({ groups, brief = false, sort, empty }: { groups?: GroupRow[]; brief?: boolean; sort?: string; empty: ReactNode }) {
  return (
    <Table label="Groups" rows={groups} id={groupHref} open={(group) => go(groupHref(group))} sort={sort} empty={empty} columns={[
      { title: "Group", sort: "name", cell: (group) => <a href={groupHref(group)}><UserText text={group.name} /></a> },
      { title: "Topic", sort: "topic", cell: (group) => <TopicLink name={group.topic} /> },
      !brief && { title: "Kind", width: 120, only: "wide", cell: kindOf },
      !brief && { title: "Activity", width: 200, only: "widest", cell: activityOf },
      { title: "Lag in records", width: 112, number: true, only: "wide", cell: (group) => <LagRecords value={group.lag_records} /> },
      { title: "Lag in time", sort: "lag", width: 104, number: true, cell: (group) => <LagTime value={group.lag_seconds} /> },
    ]} />
  );
}

/** All groups, or with `topic` those that read it. */
export function GroupsPage({ topic }: { topic?: string }) {
  const { q, sort = "lag", skip } = useRoute().query;
  const { data, error } = useResource<GroupList>(api(["groups"], { q, topic, sort, skip }));
  const none = <>A group appears here once it has read.<Command line={`walrus-cli consume ${quoted(topic ?? "logs")} --group audit`} /></>;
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
