// What the person on call asks of one node: its log level, a test of its disks and links, and its settings and last log lines.
import { api, refresh } from "../api/client";
import { useSession } from "../api/session";
import type { Diagnostics, LogLevel, SelfTest } from "../api/types";
import { useResource } from "../api/use_resource";
import { Action, Dialog, Field, useFields } from "../ui/action";
import { saveFile } from "../ui/download";
import { byteRate, bytes, dateTime, milliseconds, plain, whole } from "../ui/format";
import { href } from "../ui/route";
import { Meaning } from "../ui/setting";
import { Table } from "../ui/table";
import { Facts, Failure, State, UserText } from "../ui/text";
import { parseSetting } from "../ui/units";

const LEVELS = ["trace", "debug", "info", "warn", "error"];

function SetLogLevel({ node, configured, close }: { node: number; configured: string; close: () => void }) {
  const [{ level, duration }, bind] = useFields({ level: "debug", duration: "15min" });
  const { value, error } = parseSetting("for_ms", duration);
  const url = api(["nodes", node, "log-level"], level ? { level, for: value } : {});
  const words = level ? [level, ...(value ? ["--for", value === "0" ? value : duration.trim()] : [])] : ["default"];
  const lacksUnit = /^[1-9]\d*$/.test(duration.trim());
  return (
    <Dialog title={`Log level of node ${node}`} verb="Set" close={close} disabled={level !== "" && (error !== undefined || lacksUnit)}
      call={{ method: level ? "PUT" : "DELETE", url }} cli={["log-level", ...words, "--node", String(node)]}>
      <div className="fields">
        <Field label="Level">
          <select {...bind("level")}>
            {LEVELS.map((one) => <option key={one}>{one}</option>)}
            <option value="">as configured: {configured}</option>
          </select>
        </Field>
        {level && (
          <Field label="For how long (0: until the next start)">
            <input {...bind("duration")} placeholder="15min" />
            {lacksUnit ? <span className="problem" role="alert">Add a unit, as in 15min</span> : <Meaning name="for_ms" text={duration} />}
          </Field>
        )}
      </div>
    </Dialog>
  );
}

const asTime = (microseconds = 0) => plain(milliseconds(microseconds / 1000));

function TestResult({ test: { disks, links } }: { test: SelfTest }) {
  const rows = [
    ...disks.map((disk) => ({ of: `Disk ${disk.directory}`, error: disk.error,
      found: `${disk.file_system === "other" ? "" : `${disk.file_system}; `}a sync takes ${asTime(disk.median_sync_us)}, at worst ${asTime(disk.slowest_sync_us)}; ` +
        (disk.bytes_per_second ? plain(byteRate(disk.bytes_per_second)) : "too little space to test its rate") })),
    ...links.map((link) => ({ of: `Link to node ${link.node}`, error: link.error,
      found: `a round trip takes ${asTime(link.round_trip_us)}; roughly ${plain(byteRate(link.bytes_per_second ?? 0))}` })),
  ];
  return (
    <>
      {rows.map(({ of, error, found }) => <p key={of}><b>{of}</b><br />{error ? <span className="problem">Failed: {error}</span> : found}</p>)}
      <p className="muted"><code>walrus-cli check</code> also judges these figures, and checks limits and clocks.</p>
    </>
  );
}

function RunSelfTest({ node, close }: { node: number; close: () => void }) {
  return (
    <Dialog<SelfTest> title={`Test node ${node}`} verb="Test" close={close} result={(test) => <TestResult test={test} />}
      call={{ method: "POST", url: api(["nodes", node, "self-test"]) }} cli={["check", "--node", String(node)]}>
      <p>This measures the node's disks and its links to the other nodes. It loads each disk for about two seconds.</p>
    </Dialog>
  );
}

export function OnCall({ node }: { node: number }) {
  const { data, error, loadedMs = 0 } = useResource<LogLevel>(api(["nodes", node, "log-level"]));
  const { mayChange, lacksAlterCluster: lacks } = useSession();
  const until = data?.remaining_ms ? ` until ${dateTime(loadedMs + data.remaining_ms, false)}` : "";
  return (
    <>
      <div className="bar section">
        <h2 className="grow">Diagnostics</h2>
        {mayChange && !lacks && <a href={href(["nodes", String(node), "diagnostics"])}>Settings and log</a>}
        {data && <Action label="Set log level" lacks={lacks} dialog={(close) => <SetLogLevel node={node} configured={data.configured} close={close} />} />}
        <Action label="Test disks and links" lacks={lacks} dialog={(close) => <RunSelfTest node={node} close={close} />} />
      </div>
      <Failure error={error} />
      {data && <Facts facts={{ "Log level": data.level + until, "Configured level": data.level === data.configured ? undefined : data.configured }} />}
    </>
  );
}

/** It is not polled, so that the log holds still while it is read. */
export function DiagnosticsPage({ id }: { id: string }) {
  const { data, error } = useResource<Diagnostics>(api(["nodes", id, "diagnostics"]), 0);
  const { clusterName } = useSession();
  const save = () => saveFile(new Blob([JSON.stringify(data, null, 2)]), `${clusterName}-node-${id}.json`);
  return (
    <>
      <div className="bar">
        <h1 className="grow">Settings and log of <a href={href(["nodes", id])}>node {id}</a></h1>
        <button onClick={refresh}>Load again</button>
        <button disabled={!data} onClick={save}>Download</button>
      </div>
      <p className="muted"><code>walrus-cli support-bundle</code> collects this from all nodes, with the state of the cluster.</p>
      <Failure error={error} />
      {data && (
        <>
          <ul className="findings">{data.warnings.map((warning) => <li key={warning}><State tone="warning">{warning}</State></li>)}</ul>
          <h2>Limits</h2>
          <Facts facts={{
            "Open files": whole(data.limits.open_files),
            Connections: whole(Math.min(data.limits.max_connections, data.limits.connections_by_open_files)),
            Processors: data.limits.processors,
            Memory: `${plain(bytes(data.limits.memory_bytes))} of ${plain(bytes(data.limits.granted_memory_bytes))}`,
          }} />
          <h2>Last lines of the log, the newest first</h2>
          <pre className="log" tabIndex={0}>{data.log.toReversed().map((line, index) => <div key={index}><UserText text={line.trimEnd()} /></div>)}</pre>
          <h2>Settings</h2>
          <div className="configs">
            <Table label="Settings" rows={data.settings} id={(row) => `${row.name} ${row.value}`} columns={[
              { title: "Name", cell: (row) => <UserText text={row.name} /> },
              { title: "Value", cell: (row) => <UserText text={row.value} /> },
              { title: "Source", only: "wide", cell: (row) => <span className="muted">{row.source}</span> },
            ]} />
          </div>
        </>
      )}
    </>
  );
}
