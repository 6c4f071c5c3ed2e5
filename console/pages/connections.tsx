// The open connections of clients, the busiest first.
import { api } from "../api/client";
import { useSession } from "../api/session";
import type { Connection, ConnectionList } from "../api/types";
import { useResource } from "../api/use_resource";
import { Action, Dialog } from "../ui/action";
import { byteRate, bytes, seconds, whole } from "../ui/format";
import { useRoute } from "../ui/route";
import { ListFilter, Table } from "../ui/table";
import { Amount, Failure, UserText } from "../ui/text";
import { SetQuota } from "./quotas";
import { CoverageNote, TopicLink } from "./shared";

const WIDE_PIXELS = 720;

const Topics = ({ names }: { names: string[] }) =>
  <>{names.map((name, index) => <span key={name}>{index > 0 && ", "}<TopicLink name={name} /></span>)}</>;

/** A narrow screen has no column for the address. */
const Client = ({ connection: { client_id, address } }: { connection: Connection }) =>
  (client_id ? <UserText text={client_id} /> : <span className="narrow"><UserText text={address} /></span>);

function Limit({ connection: { protocol, user, client_id } }: { connection: Connection }) {
  const quota = { ...(user && user !== "ANONYMOUS" && { user }), ...(client_id && { client_id }) };
  return protocol === "kafka" ? <Action label="Limit" className="wide" dialog={(close) => <SetQuota quota={quota} close={close} />} /> : null;
}

function Close({ connection: { node, id, address } }: { connection: Connection }) {
  return (
    <Action label="Close" lacks={useSession().lacksAlterCluster} dialog={(close) => (
      <Dialog title={`Close the connection from ${address}`} verb="Close connection" close={close}
        call={{ method: "DELETE", url: api(["nodes", node, "connections", id]) }}>
        <p>Its requests in flight get no answer. The client may connect again.</p>
      </Dialog>
    )} />
  );
}

/** With `topic`, only those that have written or read it. */
export function Connections({ topic }: { topic?: string }) {
  const { q, sort = "rate" } = useRoute().query;
  const { data, error } = useResource<ConnectionList>(api(["connections"], { q, topic, sort }));
  return (
    <>
      <div className={topic === undefined ? "bar section" : "bar"}>
        <h2>Connections <span className="muted">{data && whole(data.total)}</span></h2>
        <ListFilter label="Address, user or client id" />
        {data && data.total > data.connections.length && <span className="muted">The {data.connections.length} busiest are shown.</span>}
        <CoverageNote coverage={data?.coverage} />
      </div>
      <Failure error={error} />
      {!data && !error && <div className="empty">Measuring their rates…</div>}
      <Table label="Connections" rows={data?.connections} id={(row) => `${row.node} ${row.id}`} sort={sort} empty="No open connection matches." columns={[
        { title: "Address", only: "wide", cell: (row) => <UserText text={row.address} /> },
        { title: "Node", width: 52, only: "wide", cell: (row) => row.node },
        { title: "Protocol", width: 88, only: "wide", cell: (row) => row.protocol + (row.encrypted ? ", TLS" : "") },
        { title: "User", only: "wide", cell: (row) => <UserText text={row.user} /> },
        { title: "Client id", cell: (row) => <Client connection={row} /> },
        { title: "Writes", only: "wide", cell: (row) => <Topics names={row.writes} /> },
        { title: "Reads", only: "wide", cell: (row) => <Topics names={row.reads} /> },
        { title: "In", sort: "rate", width: 80, number: true, cell: (row) => <Amount value={row.received_bytes_per_second} as={byteRate} /> },
        { title: "Out", sort: "rate", width: 80, number: true, cell: (row) => <Amount value={row.sent_bytes_per_second} as={byteRate} /> },
        { title: "Total", sort: "bytes", width: 76, number: true, only: "wide",
          cell: (row) => <Amount value={row.received_bytes + row.sent_bytes} as={bytes} /> },
        { title: "Age", width: 76, number: true, only: "widest", cell: (row) => <Amount value={row.age_seconds} as={seconds} /> },
        { title: "", width: innerWidth < WIDE_PIXELS ? 64 : 124, number: true, cell: (row) => <><Limit connection={row} /><Close connection={row} /></> },
      ]} />
    </>
  );
}
