// Browses, searches and follows the records of a topic. Reading here moves no group.
import { SubmitEvent, useRef } from "react";
import { api, refresh } from "../../api/client";
import { useSession } from "../../api/session";
import type { RecordPage, Topic } from "../../api/types";
import { useResource } from "../../api/use_resource";
import { curlLogin, needsAcl, useFields } from "../../ui/action";
import { counted, quoted } from "../../ui/format";
import { absolutePosition } from "../../ui/position";
import { go, Query, Route, setQuery, topicHref, useRoute } from "../../ui/route";
import { PAGE_ROWS } from "../../ui/table";
import { Command, Failure } from "../../ui/text";
import { RecordPane } from "./record_pane";
import { PREVIEW_BYTES, RecordTable, recordId } from "./record_table";
import { Timeline } from "./timeline";
import { useTail } from "./use_tail";

/** One request reads at most so many. */
const MAX_PARTITIONS = 256;
const PAGE_BYTES = 1024 * 1024;
const SCROLLED_PIXELS = 120;

function Filters({ topic, query, partition }: { topic: Topic; query: Route["query"]; partition?: string }) {
  const [fields, bind] = useFields({ from: query.from ?? "", key: query.key ?? "", header: query.header ?? "", contains: query.contains ?? "" });
  // What the page itself put there may be a cursor, such as 10:25.
  const from = () => (fields.from === query.from ? fields.from : absolutePosition(fields.from));
  const show = (changes: Query) => go(topicHref(topic.name, { ...fields, from: from(), partition, ...changes }));
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const before = location.hash;
    show({});
    if (location.hash === before) refresh();
  };
  return (
    <form className="bar filters" onSubmit={submit}>
      {topic.partitions > 1 && (
        <select name="partition" aria-label="Partition" value={partition ?? ""}
          onChange={(event) => show({ partition: event.target.value, from: /^\d+:/.test(from()) ? null : from() })}>
          {topic.partitions <= MAX_PARTITIONS && <option value="">All partitions</option>}
          {Array.from({ length: topic.partitions }, (_, index) => <option key={index} value={index}>Partition {index}</option>)}
        </select>
      )}
      <input {...bind("from")} className="mono" aria-label="From" placeholder="From an offset or a time"
        title="1234, earliest, or a time in your zone: 21:00, -1h or 2026-12-20 21:00" />
      <input {...bind("key")} className="mono" aria-label="Key" placeholder="Key" />
      <input {...bind("header")} className="mono" aria-label="Header" placeholder="Header=value" />
      <input {...bind("contains")} className="mono" type="search" aria-label="Text" placeholder="Text" />
      <button>Show</button>
      <span className="grow" />
      <button type="button" aria-pressed={Boolean(query.follow)} onClick={() => show({ from: null, follow: !query.follow })}>Follow</button>
    </form>
  );
}

function NoRecords({ topic, query }: { topic: string; query: Route["query"] }) {
  const session = useSession();
  if (query.from || query.until) return <>There is no record from here on.</>;
  const words = ["curl", ...curlLogin(session), "-d", "hello", new URL(api(["topics", topic, "records"]), location.href).href];
  return <>This topic has no records yet. Write one:<Command line={words.map(quoted).join(" ")} /></>;
}

export function RecordsTab({ topic }: { topic: Topic }) {
  const { query } = useRoute();
  const { mayChange } = useSession();
  const partition = query.partition ?? (topic.partitions > MAX_PARTITIONS ? "0" : undefined);
  const filters = { partition, key: query.key, header: query.header, contains: query.contains };
  const isSearch = Boolean(query.key || query.header || query.contains);
  const isNewestFirst = query.order ? query.order === "newest" : !query.from && !isSearch;
  const read = (range: Query) => api(["topics", topic.name, "records"], { ...filters, ...range, preview: PREVIEW_BYTES, bytes: PAGE_BYTES });
  const mayRead = mayChange && topic.allowed.read;
  const pageUrl = read({ from: query.from ?? (isSearch ? "earliest" : -PAGE_ROWS), until: query.until });
  const { data: page, error, isCurrent } = useResource<RecordPage>(mayRead && !query.follow ? pageUrl : null, 0);
  const rows = useRef<HTMLDivElement>(null);
  const isPaused = () => scrollY > SCROLLED_PIXELS || Boolean(rows.current?.querySelector("tbody:hover"));
  const tail = useTail(mayRead && query.follow ? read({ from: -PAGE_ROWS }) : null, isPaused);
  if (!mayRead) return <div className="empty">{mayChange ? needsAcl("read topic") : "This port shows no records: see --http-api"}</div>;

  const records = query.follow ? tail.records : page && (isNewestFirst ? page.records.toReversed() : page.records);
  const link = (range: Query) => topicHref(topic.name, { ...filters, ...range });
  const turn = (range: Query) => {
    go(link({ ...range, order: isNewestFirst ? "newest" : "oldest" }));
    scrollTo(0, 0);
  };
  const firsts = page?.from.split(",").map((entry) => Number(entry.split(":").pop()));
  const hasOlder = page?.partitions.some(({ start }, index) => (firsts?.[index] ?? 0) > start);
  const hasNewer = page?.partitions.some(({ next, end }) => next < end);
  const empty = isSearch ? "No record matches." : <NoRecords topic={topic.name} query={query} />;
  return (
    <>
      <Filters key={JSON.stringify([filters, query.from])} topic={topic} query={query} partition={partition} />
      <Timeline topic={topic} partition={partition} shown={records?.map((record) => record.timestamp_ms) ?? []} jump={(from) => go(link({ from }))} />
      <Failure error={error ?? tail.error} />
      {query.contains && (
        <p className="muted">
          The search looks at the stored bytes, so it can miss what is decoded from Avro or Protobuf, such as numbers. To search that,
          use <code>walrus-cli tail --decode --contains</code>.
        </p>
      )}
      {query.follow && (
        <p className="muted">
          Following. It pauses while you point at the table or scroll down.{tail.hasSkipped && " Records come too fast to show them all."}
        </p>
      )}
      <div className="split">
        <div ref={rows} aria-busy={!isCurrent}>
          <RecordTable topic={topic.name} records={records} chosen={query.record} hasPartitions={topic.partitions > 1} empty={empty}
            open={(record) => setQuery({ record: recordId(record) })} />
          {page && (isSearch || hasOlder || hasNewer) && (
            <div className="bar below">
              {!isSearch && <button disabled={!hasOlder} onClick={() => turn({ until: page.from })}>Older</button>}
              <button disabled={!hasNewer} onClick={() => turn({ from: page.cursor })}>{isSearch ? "Continue" : "Newer"}</button>
              {isSearch && (
                <span className="muted" role="status">
                  {isCurrent ? `Searched ${counted(page.scanned, "record")}${hasNewer ? "" : ", up to the end"}.` : "Searching…"}
                </span>
              )}
            </div>
          )}
        </div>
        {query.record && <RecordPane topic={topic} id={query.record} />}
      </div>
    </>
  );
}
