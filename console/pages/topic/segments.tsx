// Where the segments of a partition lie: a lane for each node, with the offsets from left to right.
import { Fragment } from "react";
import { api } from "../../api/client";
import { useSession } from "../../api/session";
import type { PartitionList, Segment, SegmentList, Topic } from "../../api/types";
import { useResource } from "../../api/use_resource";
import { Action, Dialog, Field, useFields } from "../../ui/action";
import { bytes, dateTime, whole } from "../../ui/format";
import { CountedLosses, usePreview } from "../../ui/losses";
import { POSITIONS, usePosition } from "../../ui/position";
import { go, groupHref, setQuery, topicHref, useRoute } from "../../ui/route";
import { Pager, Table } from "../../ui/table";
import { Amount, Failure, State, UserText } from "../../ui/text";
import { partitionName } from "../shared";

const SEGMENTS_SHOWN = 60;
const GROUPS_SHOWN = 8;
const FOLLOW_MS = 2000;
/** Of the whole width, so that an empty segment shows. */
const MIN_SHARE = 0.01;

/** The left edge and width of each segment, and the place of an offset, in percent. */
function layoutOf({ segments, end }: SegmentList) {
  const sizes = segments.map((segment) => Math.max(0, (segment.end_offset ?? end ?? 0) - segment.base_offset));
  const least = Math.max(1, sizes.reduce((a, b) => a + b, 0)) * MIN_SHARE;
  const total = sizes.reduce((sum, size) => sum + Math.max(size, least), 0);
  const widths = sizes.map((size) => (100 * Math.max(size, least)) / total);
  const lefts = widths.map((_, index) => widths.slice(0, index).reduce((a, b) => a + b, 0));
  const place = (offset: number) => {
    const index = segments.filter((segment) => segment.base_offset <= offset).length - 1;
    return index < 0 ? 0 : lefts[index] + widths[index] * Math.min(1, (offset - segments[index].base_offset) / Math.max(1, sizes[index]));
  };
  return { widths, lefts, place };
}

function Lanes({ topic, list }: { topic: string; list: SegmentList }) {
  const { widths, lefts, place } = layoutOf(list);
  const { segments } = list;
  const groups = list.groups.toSorted((a, b) => a.offset - b.offset).slice(0, GROUPS_SHOWN);
  return (
    <div className="lanes">
      {list.nodes.map(({ id, up }) => (
        <Fragment key={id}>
          {up ? <span>Node {id}</span> : <State tone="bad">Node {id}, down</State>}
          <div className="lane" role="img" aria-label={`Node ${id} has ${segments.filter(({ replicas }) => replicas.includes(id)).length} segments`}>
            {segments.map((segment, index) => segment.replicas.includes(id) && (
              <span key={segment.segment_id}
                className={`copy ${!up || segment.lost ? "missing" : segment.leader_node === id ? "leader" : "follower"}`}
                style={{ left: `${lefts[index]}%`, width: `${widths[index]}%` }}
                title={`Segment ${segment.segment_id}, ${segment.state}, from offset ${segment.base_offset}`} />
            ))}
          </div>
        </Fragment>
      ))}
      <span className="muted">Offset</span>
      <div className="ends"><span>{segments[0]?.base_offset}</span><span>{segments.at(-1)?.end_offset ?? list.end}</span></div>
      {groups.map((group, index) => {
        const at = place(group.offset);
        return (
          <Fragment key={group.kind + group.name}>
            <span className="muted">{index === 0 && "Groups"}</span>
            <div className="ticks">
              <a href={groupHref({ ...group, topic })} className={at > 50 ? "late" : undefined} title={`At offset ${group.offset}`}
                style={at > 50 ? { right: `${100 - at}%` } : { left: `${at}%` }}><UserText text={group.name || "no group id"} /></a>
            </div>
          </Fragment>
        );
      })}
    </div>
  );
}

function Trim({ topic, partition, close }: { topic: string; partition: number; close: () => void }) {
  const [{ before: typed }, bind] = useFields({ before: "" });
  const [before, shownTime] = usePosition(typed);
  const trim = (position: string) => ({ method: "POST", url: api(["topics", topic, "trim"], { partition, before: position }) }) as const;
  const counted = usePreview(before ? trim(before) : undefined);
  // While the user confirms, a position such as latest or -100 moves on.
  const offset = counted.preview?.before?.toString();
  return (
    <Dialog title={`Trim partition ${partition}`} verb="Trim" confirm={topic} disabled={offset === undefined} close={close} call={trim(offset ?? before)}
      cli={["topic", "trim", topic, "--partition", String(partition), "--before", offset ?? (before || "POSITION")]}>
      <Field label={`Before: ${POSITIONS}`}><input {...bind("before")} className="mono" />{shownTime}</Field>
      {before && <CountedLosses {...counted} />}
      {offset !== undefined && offset !== before && <p>The records from offset {offset} on stay.</p>}
    </Dialog>
  );
}

function Recover({ topic, partition, close }: { topic: string; partition: number; close: () => void }) {
  return (
    <Dialog title={`Recover partition ${partition}`} verb="Recover" confirm={topic} close={close}
      call={{ method: "POST", url: api(["topics", topic, "recover"], { partition, lose_data: true }) }}
      cli={["topic", "recover", partitionName(topic, partition), "--lose-data"]}>
      <p>Acknowledged records that only the missing nodes have are lost permanently. If those nodes can come back, start them instead.</p>
      <p>Otherwise <a href="#/nodes">remove them from the cluster</a> first.</p>
    </Dialog>
  );
}

function SegmentTable({ topic, list }: { topic: string; list: SegmentList }) {
  const link = (segment: Segment) => topicHref(topic, { partition: list.partition, from: Math.max(list.start, segment.base_offset) });
  const records = ({ base_offset, end_offset }: Segment) => (end_offset ?? list.end ?? base_offset) - base_offset;
  return (
    <Table label="Segments" rows={list.segments.toReversed()} id={(row) => String(row.segment_id)} open={(row) => go(link(row))} columns={[
      { title: "Segment", cell: (row) => row.segment_id },
      { title: "State", cell: (row) => (row.lost ? <State tone="bad">lost</State> : row.bucket === "only" ? "in the bucket" : row.cleaned_id ? "cleaned" : row.state) },
      { title: "Leader", only: "wide", cell: (row) => `Node ${row.leader_node}` },
      { title: "Replicas", only: "wide", cell: (row) => row.replicas.join(", ") },
      { title: "First offset", number: true, cell: (row) => <a href={link(row)}>{row.base_offset}</a> },
      { title: "Records", number: true, only: "wide", cell: (row) => whole(Math.max(0, records(row))) },
      { title: "Size", number: true, only: "wide", cell: (row) => <Amount value={row.bytes} as={bytes} /> },
      { title: "Latest record", width: 250, number: true, only: "widest", cell: (row) => (row.latest_ms ? dateTime(row.latest_ms) : "") },
    ]} />
  );
}

export function SegmentsTab({ topic: { name, allowed } }: { topic: Topic }) {
  const { partition: chosen = "0", before, skip } = useRoute().query;
  const partition = Number(chosen);
  const lacks = useSession().lacksAlterCluster;
  const { data: all } = useResource<PartitionList>(api(["topics", name, "partitions"], { skip }));
  const { data: list, error } = useResource<SegmentList>(api(["topics", name, "segments"], { partition, before, max: SEGMENTS_SHOWN }), FOLLOW_MS);
  const isUnavailable = all?.partitions.some((one) => one.partition === partition && !one.available);
  const choose = (row: { partition: number }) => {
    setQuery({ partition: row.partition, before: null });
    scrollTo(0, 0);
  };
  return (
    <>
      <div className="bar">
        <h2>Partition {partition}</h2>
        <span className="legend muted summary">
          <span className="copy leader" />leader<span className="copy follower" />follower<span className="copy missing" />missing
        </span>
        <span className="grow" />
        {isUnavailable && (
          <Action label="Recover" className="danger" lacks={lacks} dialog={(close) => <Recover topic={name} partition={partition} close={close} />} />
        )}
        <Action label="Trim" className="danger" lacks={!allowed.delete && "delete topic"}
          dialog={(close) => <Trim topic={name} partition={partition} close={close} />} />
      </div>
      <Failure error={error} />
      {list && <Lanes topic={name} list={list} />}
      <h2>Partitions</h2>
      <Table label="Partitions" rows={all?.partitions} id={(row) => String(row.partition)} chosen={chosen} open={choose} columns={[
        { title: "Partition", cell: (row) => row.partition },
        { title: "State", cell: (row) => (!row.available ? <State tone="bad">unavailable</State> :
          <State tone={row.replicas_up < row.replicas.length ? "warning" : "muted"}>{row.replicas_up} of {row.replicas.length} up</State>) },
        { title: "Leader", only: "wide", cell: (row) => `Node ${row.leader}` },
        { title: "Replicas", only: "wide", cell: (row) => row.replicas.join(", ") },
        { title: "Start", number: true, only: "wide", cell: (row) => row.start },
        { title: "End", number: true, cell: (row) => row.end ?? "unknown" },
        { title: "Segments", number: true, only: "wide", cell: (row) => whole(row.segments) },
      ]} />
      <Pager total={all?.total} />
      <h2>Segments of partition {partition}</h2>
      {list && <SegmentTable topic={name} list={list} />}
      {list && (list.more || before) && (
        <div className="bar below">
          <button disabled={!before} onClick={() => setQuery({ before: null })}>Newest</button>
          <button disabled={!list.more} onClick={() => setQuery({ before: list.segments[0].segment_id })}>Older</button>
        </div>
      )}
    </>
  );
}
