// A cursor, a work queue, or a consumer group or share group of Kafka clients: in all its topics, and in one.
import { useEffect, useState } from "react";
import { api, get, refresh } from "../api/client";
import type { Group, GroupList, GroupRow } from "../api/types";
import { useResource } from "../api/use_resource";
import { Action, Dialog } from "../ui/action";
import { counted, whole } from "../ui/format";
import { go, groupHref, href, topicHref } from "../ui/route";
import { Table } from "../ui/table";
import { Absent, Facts, Failure, State, UserText } from "../ui/text";
import { GroupState, Kind, LagOfGroup } from "./groups";
import { HistoryCharts } from "./history";
import { Queue } from "./queue";
import { kindWords, ResetOffsets } from "./reset_offsets";
import { CoverageNote, LagTime, TopicLink } from "./shared";
import { HeldBackNote } from "./transactions";

/** The most that one request lists. */
const MAX_TOPICS = 1000;
/** The cursor of GET, of which each topic has its own. */
const SHARED = "_shared";

/** The list of groups has cached figures. For this long after a reset, those of the partitions' leaders replace them. */
const FRESH_MS = 12_000;
const MAX_FRESH_TOPICS = 50;

const twinKind = (group?: Group) => (group?.has_twin ? group.kind : undefined);

/** The group in the topics of its last reset, as the leaders have it, and the confirmation. */
function useLastReset(name: string, kind?: string) {
  const [last, setLast] = useState<{ name: string; topics: string[] }>();
  const [fresh, setFresh] = useState<Group[]>([]);
  const reset = last?.name === name ? last : undefined;
  useEffect(() => {
    if (!reset) return undefined;
    const running = new AbortController();
    const ask = (topic: string) => get<Group>(api(["topics", topic, "groups", reset.name], { kind }), running.signal).catch(() => []);
    void Promise.all(reset.topics.slice(0, MAX_FRESH_TOPICS).map(ask)).then((groups) => running.signal.aborted || setFresh(groups.flat()));
    const timers = [setTimeout(refresh, FRESH_MS - 1000), setTimeout(() => setLast(undefined), FRESH_MS)];
    return () => {
      running.abort();
      timers.forEach(clearTimeout);
      setFresh([]);
    };
  }, [reset, kind]);
  const confirmation = reset && <p role="status"><State tone="good">The offsets were reset in {counted(reset.topics.length, "topic")}.</State></p>;
  return { fresh, confirmation, wasReset: (topics: string[]) => setLast({ name, topics }) };
}

/** The group's row in each of its topics, by the topic's name. */
function useTopics(name: string, kind?: string) {
  const { data, error } = useResource<GroupList>(name === SHARED ? null : api(["groups"], { name, sort: "topic", max: MAX_TOPICS }));
  const all = data?.groups.filter((row) => row.topic) ?? [];
  const { fresh, ...lastReset } = useLastReset(name, kind ?? all[0]?.kind);
  const rows = all.filter((row) => row.kind === (kind ?? all[0].kind)).map((row): GroupRow => {
    const { lag_records, lag_seconds, partitions_without_offset, inactive } = fresh.find((group) => group.topic === row.topic) ?? row;
    return { ...row, lag_records, lag_seconds, partitions_without_offset, inactive };
  });
  return { ...lastReset, list: data, error, rows, hasTwin: rows.length < all.length, isCut: data !== undefined && data.total > data.groups.length };
}

function Topics({ rows, chosen }: { rows: GroupRow[]; chosen?: string }) {
  return (
    <Table label="Topics" rows={rows} id={(row) => row.topic} chosen={chosen} open={(row) => go(groupHref(row))} columns={[
      { title: "Topic", cell: (row) => <a href={groupHref(row)}><UserText text={row.topic} /></a> },
      { title: "Lag in records", width: 112, number: true, cell: (row) => <LagOfGroup group={row} /> },
      { title: "Lag in time", width: 104, number: true, cell: (row) => <LagTime value={row.lag_seconds} inactive={row.inactive} /> },
    ]} />
  );
}

export function WholeGroupPage({ name, kind }: { name: string; kind?: string }) {
  const { list, error, rows, hasTwin, isCut, confirmation, wasReset } = useTopics(name, kind);
  const [group] = rows;
  const active = rows.filter((row) => !row.inactive);
  const times = active.flatMap((row) => row.lag_seconds ?? []);
  const reset = (close: () => void) =>
    <ResetOffsets group={group} topics={rows.map((row) => row.topic)} hasTwin={hasTwin} done={wasReset} close={close} />;
  return (
    <>
      <div className="bar">
        <h1 className="grow"><UserText text={name} /></h1>
        <CoverageNote coverage={list?.coverage} />
        {group && !isCut && <Action label="Reset offsets" dialog={reset} />}
      </div>
      <Failure error={error} />
      {confirmation}
      {!group && (list || name === SHARED) && <div className="empty">No group of this name is listed.</div>}
      {isCut && <p className="warning">Only its first {counted(rows.length, "topic")} are shown and counted. <code>walrus-cli group reset</code> takes all.</p>}
      {group && (
        <>
          <Facts facts={{
            Kind: <Kind group={group} />,
            State: group.state && <GroupState group={active.find((row) => row.lag_records > 0) ?? group} />,
            "Lag in records": whole(rows.reduce((sum, row) => sum + row.lag_records, 0)),
            "Lag in time": <LagTime value={times.length > 0 ? Math.max(...times) : null} inactive={active.length === 0} />,
            Members: group.members,
          }} />
          <h2>Topics</h2>
          <Topics rows={rows} />
        </>
      )}
    </>
  );
}

function Positions({ group }: { group: Group }) {
  const owners = new Map((group.assignments ?? []).flatMap((member) => member.partitions.map((partition) => [partition, member.client_id] as const)));
  const link = ({ partition, offset }: Group["partitions"][0]) => topicHref(group.topic, { partition, from: offset });
  return (
    <Table label="Partitions" rows={group.partitions} id={(row) => String(row.partition)} open={(row) => go(link(row))} columns={[
      { title: "Partition", cell: (row) => row.partition },
      group.kind === "kafka" && { title: "Member", only: "wide", cell: (row) => <UserText text={owners.get(row.partition) ?? ""} /> },
      { title: "Next offset", number: true, cell: (row) => <a href={link(row)}>{row.has_offset === false ? <Absent>no offset yet</Absent> : row.offset}</a> },
      { title: "End", number: true, only: "wide", cell: (row) => row.end },
      { title: "Lag", number: true, cell: (row) => whole(row.lag_records) },
    ]} />
  );
}

export function GroupPage({ topic, name, kind }: { topic: string; name: string; kind?: string }) {
  const path = ["topics", topic, "groups", name];
  const { data: group, error } = useResource<Group>(api(path, { kind }));
  const { rows, hasTwin, isCut, confirmation, wasReset } = useTopics(name, group?.kind ?? kind);
  const topics = isCut ? [topic] : [...new Set([topic, ...rows.map((row) => row.topic)])].sort();
  const reset = (close: () => void) =>
    group && <ResetOffsets group={group} topics={topics} shown={group} hasTwin={hasTwin || Boolean(group.has_twin)} done={wasReset} close={close} />;
  const remove = (close: () => void) => (
    <Dialog title={<>Delete <UserText text={name} /></>} verb="Delete" confirm={name} call={{ method: "DELETE", url: api(path, { kind: twinKind(group) }) }}
      cli={["group", "delete", name, "--topic", topic, ...kindWords(twinKind(group))]} done={() => go(topicHref(topic, { tab: "groups" }))} close={close}
      disabled={Boolean(group?.members)}>
      <p>The group loses its position in this topic. The records stay.</p>
      {Boolean(group?.members) && <Failure error={new Error(`The group has ${counted(group?.members ?? 0, "member")}: stop its consumers first.`)} />}
    </Dialog>
  );
  return (
    <>
      <div className="bar">
        <h1 className="grow"><UserText text={name} /></h1>
        {group && <Action label="Reset offsets" dialog={reset} />}
        {group && <Action label="Delete group" className="danger" dialog={remove} />}
      </div>
      <Failure error={error} />
      {confirmation}
      {group && (
        <>
          <Facts facts={{
            Topic: <TopicLink name={topic} />,
            Kind: <Kind group={group} />,
            State: group.state && <GroupState group={group} />,
            "Lag in records": whole(group.lag_records),
            "Lag in time": <LagTime value={group.lag_seconds} inactive={group.inactive} />,
            Members: group.members,
            Waiting: group.leased === undefined ? undefined : whole(Math.max(0, group.lag_records - group.leased - (group.failed ?? 0))),
            Leased: group.leased,
            Failed: group.failed,
          }} />
          {rows.some((row) => row.topic !== topic) && (
            <p>This page shows one of the group&apos;s topics. <a href={href(["groups", name], { kind: group.kind })}>Show all its topics</a></p>
          )}
          {group.has_twin && <State tone="warning">A cursor and a group of Kafka clients have this name. Delete the one that nobody uses</State>}
          {group.unanswered_partitions.length > 0 && (
            <State tone="warning">No answer for {counted(group.unanswered_partitions.length, "partition")}</State>
          )}
          {Boolean(group.partitions_without_offset) && (
            <p>
              <State tone="warning">No offset in {group.partitions_without_offset} of {counted(group.partitions.length, "partition")}.</State>{" "}
              All their records count as lag.
            </p>
          )}
          <HeldBackNote topic={topic} />
          <HistoryCharts title="Lag" of={{ topic, group: name, kind: group.kind }} />
          {group.settings && <Queue group={group} settings={group.settings} />}
          {group.assignments && (
            <>
              <h2>Members</h2>
              <Table label="Members" rows={group.assignments} id={(member) => member.id} empty="No consumer is in the group now." columns={[
                { title: "Client id", cell: (member) => <UserText text={member.client_id} /> },
                { title: "Host", cell: (member) => <UserText text={member.host.replace(/^\//, "")} /> },
                { title: "Member id", only: "wide", cell: (member) => <UserText text={member.id} /> },
                { title: "Partitions", cell: (member) => member.partitions.join(", ") },
              ]} />
            </>
          )}
          <h2>Partitions</h2>
          <Positions group={group} />
          {rows.length > 1 && <><h2>Topics of the group</h2><Topics rows={rows} chosen={topic} /></>}
        </>
      )}
    </>
  );
}
