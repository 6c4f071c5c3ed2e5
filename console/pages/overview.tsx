import type { Cluster } from "../api/types";
import type { Resource } from "../api/use_resource";
import { bytes, counted, dateTime, plain } from "../ui/format";
import { href } from "../ui/route";
import { Failure, State } from "../ui/text";
import { GroupTable } from "./groups";
import { HistoryCharts } from "./history";
import { MirrorNotes } from "./mirrors";
import { NodeTable } from "./nodes";
import { CoverageNote } from "./shared";
import { NoTopics, TopicTable } from "./topics";

export function Verdict({ cluster: { health: { findings, summary } } }: { cluster: Cluster }) {
  if (findings.length === 0) return <State tone="good">{summary}</State>;
  return <State tone={findings.some(({ severity }) => severity === "critical") ? "bad" : "warning"}>{summary}</State>;
}

function BackupNote({ backup }: { backup: NonNullable<Cluster["backup"]> }) {
  if (backup.drill) return <p className="muted">This is a drill: {backup.bucket} is only read.</p>;
  const point = backup.recovery_point_ms === null ? "no complete checkpoint yet" : `recovery point ${dateTime(backup.recovery_point_ms)}`;
  return (
    <p className="muted">
      Backup{backup.bucket && ` to ${backup.bucket}`}: {point} · backlog {plain(bytes(backup.backlog_bytes))} ·{" "}
      {plain(bytes(backup.remote_bytes))} only in the bucket
    </p>
  );
}

export function OverviewPage({ cluster: { data: cluster, error } }: { cluster: Resource<Cluster> }) {
  if (!cluster) return error ? <><h1>Overview</h1><Failure error={error} /></> : null;
  return (
    <>
      <div className="bar">
        <h1 className="verdict"><Verdict cluster={cluster} /></h1>
        <span className="muted summary">
          {counted(cluster.nodes.length, "node")} · {counted(cluster.topics, "topic")} · {counted(cluster.partitions, "partition")}
        </span>
        <CoverageNote coverage={cluster.coverage} />
      </div>
      {cluster.health.findings.length > 0 && (
        <ul className="findings">
          {cluster.health.findings.map(({ severity, text, advice, subject }) => (
            <li key={text}>
              <State tone={severity === "critical" ? "bad" : "warning"}>{severity === "warning" && "Warning: "}{text}</State> {advice}{" "}
              <a href={href([subject], { sort: subject === "topics" && "health" })}>Show {subject}</a>
            </li>
          ))}
        </ul>
      )}
      {cluster.health.tolerance && <p className="muted">Failures tolerated: {cluster.health.tolerance.text}</p>}
      {cluster.backup && <BackupNote backup={cluster.backup} />}
      <MirrorNotes />
      {cluster.topics === 0 && <div className="empty"><NoTopics /></div>}
      <HistoryCharts title="Traffic" />
      <h2>Nodes</h2>
      <NodeTable nodes={cluster.nodes} />
      <div className="halves">
        <section><h2>Busiest topics</h2><TopicTable topics={cluster.busiest_topics} brief empty="No topic is written or read now." /></section>
        <section><h2>Groups furthest behind</h2><GroupTable groups={cluster.lagging_groups} brief empty="No group is behind." /></section>
      </div>
    </>
  );
}
