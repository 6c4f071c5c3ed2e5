// One group in one topic: a cursor, a work queue, or a consumer group or share group of Kafka clients.
import { useEffect, useState } from "react";
import { api, send } from "../api/client";
import type { Group, Seek } from "../api/types";
import { useResource } from "../api/use_resource";
import { Action, Dialog, Field, useFields } from "../ui/action";
import { counted, whole } from "../ui/format";
import { POSITIONS, usePosition } from "../ui/position";
import { go, topicHref } from "../ui/route";
import { Table } from "../ui/table";
import { Absent, Facts, Failure, State, UserText } from "../ui/text";
import { GroupState, Kind } from "./groups";
import { HistoryCharts } from "./history";
import { Queue } from "./queue";
import { LagTime, TopicLink } from "./shared";
import { HeldBackNote } from "./transactions";

const TYPING_MS = 250;

const kindWords = (group?: Group) => (group?.has_twin ? ["--kind", group.kind === "kafka" ? "kafka" : "cursor"] : []);
const twinKind = (group?: Group) => (group?.has_twin ? group.kind : undefined);

function SeekGroup({ group, close }: { group: Group; close: () => void }) {
  const { topic, name, partitions } = group;
  const [{ to: typed, partition }, bind] = useFields({ to: "earliest", partition: "" });
  const [to, shownTime] = usePosition(typed);
  const url = api(["topics", topic, "groups", name, "seek"], { to, partition, kind: twinKind(group) });
  const [preview, setPreview] = useState<{ url: string; seek?: Seek; error?: Error }>();
  useEffect(() => {
    let isWanted = true;
    const ask = () => send<Seek>({ method: "POST", url, body: { dry_run: true } }).then((seek) => ({ seek }), (error: Error) => ({ error }));
    const timer = setTimeout(() => ask().then((answer) => isWanted && setPreview({ url, ...answer })), TYPING_MS);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [url]);
  const { seek, error } = preview?.url === url ? preview : { seek: undefined, error: undefined };
  return (
    <Dialog title={<>Reset the offsets of <UserText text={name} /></>} verb="Reset" call={{ method: "POST", url }} disabled={!seek} close={close}
      cli={["group", "reset", name, "--topic", topic, ...(partition ? ["--partition", partition] : []), "--to", to, ...kindWords(group)]}>
      <div className="fields">
        <Field label={`To: ${POSITIONS}`}><input {...bind("to")} className="mono" />{shownTime}</Field>
        <Field label="Partition">
          <select {...bind("partition")}>
            <option value="">all</option>
            {partitions.map((one) => <option key={one.partition}>{one.partition}</option>)}
          </select>
        </Field>
      </div>
      {error ? <Failure error={error} /> : (
        <p role="status">{seek ? `${counted(seek.again, "record")} will come again, and ${whole(seek.skipped)} will be skipped.` : "Counting…"}</p>
      )}
      {seek?.creates && <p className="warning">There is no such group. This creates it.</p>}
    </Dialog>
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
  const remove = (close: () => void) => (
    <Dialog title={<>Delete <UserText text={name} /></>} verb="Delete" confirm={name} call={{ method: "DELETE", url: api(path, { kind: twinKind(group) }) }}
      cli={["group", "delete", name, "--topic", topic, ...kindWords(group)]} done={() => go(topicHref(topic, { tab: "groups" }))} close={close}>
      <p>The group loses its position in this topic. The records stay.</p>
    </Dialog>
  );
  return (
    <>
      <div className="bar">
        <h1 className="grow"><UserText text={name} /></h1>
        {group && <Action label="Reset offsets" dialog={(close) => <SeekGroup group={group} close={close} />} />}
        {group && <Action label="Delete group" className="danger" dialog={remove} />}
      </div>
      <Failure error={error} />
      {group && (
        <>
          <Facts facts={{
            Topic: <TopicLink name={topic} />,
            Kind: <Kind group={group} />,
            State: group.state && <GroupState group={group} />,
            "Lag in records": whole(group.lag_records),
            "Lag in time": <LagTime value={group.lag_seconds} />,
            Members: group.members,
            Waiting: group.leased === undefined ? undefined : whole(Math.max(0, group.lag_records - group.leased - (group.failed ?? 0))),
            Leased: group.leased,
            Failed: group.failed,
          }} />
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
        </>
      )}
    </>
  );
}
