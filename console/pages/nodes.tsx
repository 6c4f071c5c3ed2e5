import { useState } from "react";
import { api } from "../api/client";
import { useSession } from "../api/session";
import type { Cluster, Node, NodeList } from "../api/types";
import { useResource } from "../api/use_resource";
import { Action, Check, Dialog } from "../ui/action";
import { byteRate, bytes, counted, dateTime, milliseconds, plain, rate, seconds, whole } from "../ui/format";
import { go, href } from "../ui/route";
import { Table } from "../ui/table";
import { Absent, Amount, Facts, Failure, State, UserText } from "../ui/text";
import { Connections } from "./connections";
import { OnCall } from "./diagnostics";
import { Links } from "./links";

const FULL_DISK_SHARE = 0.9;

function NodeState({ node }: { node: Node }) {
  if (node.state === "down") return <State tone="bad">down</State>;
  if (!node.report) return <State tone="warning">does not answer</State>;
  if (node.degraded) return <State tone="warning">degraded: {node.degraded}</State>;
  if (!node.draining) return <State tone="muted">up</State>;
  return <State tone="warning">{node.drained ? "drained" : `draining, ${plain(bytes(node.sealed_bytes))} left`}</State>;
}

function Disk({ report }: { report: Node["report"] }) {
  if (!report) return <Amount value={null} as={bytes} />;
  const used = 1 - report.disk_free_bytes / Math.max(1, report.disk_size_bytes);
  return (
    <span title={`${Math.round(100 * used)} % used`}>
      <Amount value={report.disk_free_bytes} as={bytes} />
      <span className={used > FULL_DISK_SHARE ? "meter bad" : "meter muted"}><span style={{ width: `${100 * used}%` }} /></span>
    </span>
  );
}

const nodeHref = (node: Node) => href(["nodes", String(node.id)]);

export function NodeTable({ nodes }: { nodes?: Node[] }) {
  return (
    <Table label="Nodes" rows={nodes} id={nodeHref} open={(node) => go(nodeHref(node))} columns={[
      { title: "Node", width: 76, cell: (node) => <a href={nodeHref(node)}>Node {node.id}</a> },
      { title: "State", cell: (node) => <NodeState node={node} /> },
      { title: "Kafka address", only: "widest", cell: (node) => (node.kafka_address ? <UserText text={node.kafka_address} /> : <Absent>off</Absent>) },
      { title: "Raft", width: 80, only: "wide", cell: (node) => node.raft_role },
      { title: "Version", width: 88, only: "widest", cell: (node) => node.report?.version },
      { title: "Leads", width: 72, number: true, only: "wide", cell: (node) => whole(node.partitions_led) },
      { title: "In", width: 92, number: true, only: "wide", cell: (node) => <Amount value={node.report?.rates.records_in} as={rate} /> },
      { title: "Out", width: 92, number: true, only: "wide", cell: (node) => <Amount value={node.report?.rates.records_out} as={rate} /> },
      { title: "Write p99", width: 92, number: true, only: "wide",
        cell: (node) => <Amount value={node.report?.rates.write_p99_ms} as={milliseconds} /> },
      { title: "Connections", width: 104, number: true, only: "widest", cell: (node) => node.report?.connections },
      { title: "Disk free", width: 148, number: true, cell: (node) => <Disk report={node.report} /> },
    ]} />
  );
}

function Metadata({ usage }: { usage: Cluster["metadata"] }) {
  const percent = (used: number): string => `${Math.floor((100 * used) / usage.budget_bytes)} %`;
  return (
    <section>
      <h2>Metadata</h2>
      <p className="muted">
        Every node keeps {plain(bytes(usage.used_bytes))} in memory, {percent(usage.used_bytes)} of the budget
        of {plain(bytes(usage.budget_bytes))}.
      </p>
      <Table label="Tables of the metadata" rows={usage.tables} id={(table) => table.name} columns={[
        { title: "Table", cell: (table) => table.name },
        { title: "Entries", width: 104, number: true, cell: (table) => whole(table.entries) },
        { title: "Size", width: 92, number: true, cell: (table) => <Amount value={table.bytes} as={bytes} /> },
        { title: "Of the budget", width: 120, number: true, only: "wide", cell: (table) => percent(table.bytes) },
      ]} />
    </section>
  );
}

export function NodesPage({ cluster }: { cluster?: Cluster }) {
  const { data, error } = useResource<NodeList>(api(["nodes"]));
  const pending = cluster?.repair_pending_bytes ?? 0;
  return (
    <>
      <div className="bar">
        <h1>Nodes <span className="muted">{data?.nodes.length}</span></h1>
        {pending > 0 && <State tone="warning">Repair has {plain(bytes(pending))} to copy</State>}
      </div>
      <Failure error={error} />
      <NodeTable nodes={data?.nodes} />
      {data && <Links nodes={data.nodes} />}
      {data && <Connections />}
      {data && cluster && <Metadata usage={cluster.metadata} />}
    </>
  );
}

function Drain({ node, close }: { node: Node; close: () => void }) {
  // The page goes on loading, but the dialog must do what it was opened for.
  const [cancels] = useState(node.draining);
  return (
    <Dialog title={cancels ? `Stop draining node ${node.id}` : `Drain node ${node.id}`} verb={cancels ? "Stop draining" : "Drain"} close={close}
      call={{ method: cancels ? "DELETE" : "PUT", url: api(["nodes", node.id, "drain"]) }}
      cli={["node", "drain", String(node.id), ...(cancels ? ["--cancel"] : [])]}>
      {cancels ? <p>The node gets new segments again.</p> : node.drain_effects.map((effect) => <p key={effect}>{effect}</p>)}
    </Dialog>
  );
}

function Remove({ node, close }: { node: Node; close: () => void }) {
  const [losesData, setLosesData] = useState(false);
  return (
    <Dialog title={`Remove node ${node.id}`} verb="Remove" confirm={String(node.id)} done={() => go("#/nodes")} close={close}
      call={{ method: "DELETE", url: api(["nodes", node.id], { lose_data: losesData }) }}
      cli={["node", "remove", String(node.id), ...(losesData ? ["--lose-data"] : [])]}>
      <p>The node leaves the cluster permanently. It holds {counted(node.replicas, "replica")}.</p>
      {node.removal_effects.map((effect) => <p key={effect}>{effect}</p>)}
      <Check label="Also if that loses records which no other node has" checked={losesData} set={setLosesData} />
    </Dialog>
  );
}

const DISK_CLASSES: Record<string, string> = {
  wal: "Write-ahead log", raft: "Raft", reads: "Reads", flush: "Segment files", repair: "Repair", cleaning: "Compaction",
  uploads: "Uploads", scrub: "Scrub",
};

function DiskUses({ uses }: { uses: NonNullable<Node["report"]>["disk_uses"] }) {
  if (uses.length === 0) return null;
  return (
    <>
      <h2>Disk</h2>
      <Table label="Use of the disk" rows={uses} id={(use) => `${use.disk} ${use.class}`} columns={[
        { title: "Work", cell: (use) => `${DISK_CLASSES[use.class] ?? use.class}${use.disk === "wal" ? ", on the log's volume" : ""}` },
        { title: "Read", width: 92, number: true, cell: (use) => <Amount value={use.read_bytes} as={byteRate} /> },
        { title: "Written", width: 92, number: true, cell: (use) => <Amount value={use.written_bytes} as={byteRate} /> },
        { title: "Operations", width: 104, number: true, only: "wide", cell: (use) => <Amount value={use.operations} as={rate} /> },
        { title: "Waiting", width: 80, number: true, cell: (use) => `${Math.round(100 * use.wait_seconds)} %` },
      ]} />
    </>
  );
}

function Memory({ memory }: { memory: NonNullable<Node["report"]>["memory"] }) {
  if (!memory) return null;
  return (
    <>
      <h2>Memory</h2>
      <p className="muted">
        The node uses {plain(bytes(memory.used_bytes))} of {plain(bytes(memory.limit_bytes))}. Its heap
        has {plain(bytes(memory.heap_bytes))}, of which {plain(bytes(memory.unaccounted_bytes))} are in no pool.
      </p>
      <Table label="Pools of memory" rows={memory.pools} id={(pool) => pool.name} columns={[
        { title: "Pool", cell: (pool) => pool.name },
        { title: "In use", width: 92, number: true, cell: (pool) => <Amount value={pool.used_bytes} as={bytes} /> },
        { title: "Size", width: 92, number: true, cell: (pool) => <Amount value={pool.limit_bytes} as={bytes} /> },
      ]} />
    </>
  );
}

function ReportFacts({ report }: { report: NonNullable<Node["report"]> }) {
  const expires = report.certificate_expires_seconds;
  return (
    <>
      <h2>Traffic</h2>
      <Facts facts={{
        "Records in": <Amount value={report.rates.records_in} as={rate} />,
        "Records out": <Amount value={report.rates.records_out} as={rate} />,
        "Bytes in": <Amount value={report.rates.bytes_in} as={byteRate} />,
        "Bytes out": <Amount value={report.rates.bytes_out} as={byteRate} />,
        "Write p50": <Amount value={report.rates.write_p50_ms} as={milliseconds} />,
        "Write p99": <Amount value={report.rates.write_p99_ms} as={milliseconds} />,
        Connections: whole(report.connections),
      }} />
      <DiskUses uses={report.disk_uses} />
      <Memory memory={report.memory} />
      <h2>Process</h2>
      <Facts facts={{
        Version: report.version,
        "Up for": <Amount value={report.uptime_seconds} as={seconds} />,
        Memory: <Amount value={report.resident_bytes} as={bytes} />,
        "Certificate expires": expires === null ? "no TLS" : dateTime(1000 * expires).split(" ")[0],
        "Copies made by repair": whole(report.copies_made),
        "Copies failed": whole(report.copies_failed),
        "Damage found": whole(report.damage_found),
        "Last scrub": report.scrubbed_ms === null ? "never" : dateTime(report.scrubbed_ms, false),
      }} />
    </>
  );
}

export function NodePage({ id }: { id: string }) {
  const { data: node, error } = useResource<Node>(api(["nodes", id]));
  const lacks = useSession().lacksAlterCluster;
  if (!node) return <Failure error={error} />;
  return (
    <>
      <div className="bar">
        <h1>Node {node.id}</h1>
        <span className="grow"><NodeState node={node} /></span>
        <Action label={node.draining ? "Stop draining" : "Drain"} lacks={lacks} dialog={(close) => <Drain node={node} close={close} />} />
        <Action label="Remove" className="danger" lacks={lacks} dialog={(close) => <Remove node={node} close={close} />} />
      </div>
      <Failure error={error} />
      <Facts facts={{
        Raft: node.raft_role,
        Rack: node.rack ? <UserText text={node.rack} /> : undefined,
        "Text protocol": <UserText text={node.client_address} />,
        "Kafka protocol": node.kafka_address ? <UserText text={node.kafka_address} /> : "off",
        Peers: <UserText text={node.peer_address} />,
      }} />
      <h2>Data</h2>
      <Facts facts={{
        "Partitions led": whole(node.partitions_led),
        "Replicas of segments": whole(node.replicas),
        "In sealed segments": <Amount value={node.sealed_bytes} as={bytes} />,
        "Disk free": <Disk report={node.report} />,
      }} />
      {node.report && <OnCall node={node.id} />}
      {node.report && <ReportFacts report={node.report} />}
    </>
  );
}
