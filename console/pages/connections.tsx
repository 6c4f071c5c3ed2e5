// The open connections of clients, the busiest first.
import { api } from "../api/client";
import { useSession } from "../api/session";
import type { Connection, ConnectionList } from "../api/types";
import { useResource } from "../api/use_resource";
import { Action, Dialog } from "../ui/action";
import { bytes, seconds, whole } from "../ui/format";
import { useRoute } from "../ui/route";
import { ListFilter, Table } from "../ui/table";
import { Amount, Failure, UserText } from "../ui/text";
import { CoverageNote, TopicLink } from "./shared";

const Topics = ({ names }: { names: string[] }) =>
  <>{names.map((name, index) => <span key={name}>{index > 0 && ", "}<TopicLink name={name} /></span>)}</>;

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
  const { data, error } = useResource<ConnectionList>(api(["connections"], { q: useRoute().query.q, topic }));
  return (
    <>
      <div className={topic === undefined ? "bar section" : "bar"}>
        <h2>Connections <span className="muted">{data && whole(data.total)}</span></h2>
        <ListFilter label="Address, user or client id" />
        {data && data.total > data.connections.length && <span className="muted">The {data.connections.length} busiest are shown.</span>}
        <CoverageNote coverage={data?.coverage} />
      </div>
      <Failure error={error} />
      <Table label="Connections" rows={data?.connections} id={(row) => `${row.node} ${row.id}`} empty="No open connection matches." columns={[
        { title: "Address", cell: (row) => <UserText text={row.address} /> },
        { title: "Node", width: 52, only: "wide", cell: (row) => row.node },
        { title: "Protocol", width: 88, only: "wide", cell: (row) => row.protocol + (row.encrypted ? ", TLS" : "") },
        { title: "User", cell: (row) => <UserText text={row.user} /> },
        { title: "Client id", cell: (row) => <UserText text={row.client_id} /> },
        { title: "Writes", only: "wide", cell: (row) => <Topics names={row.writes} /> },
        { title: "Reads", only: "wide", cell: (row) => <Topics names={row.reads} /> },
        { title: "Received", width: 88, number: true, only: "widest", cell: (row) => <Amount value={row.received_bytes} as={bytes} /> },
        { title: "Sent", width: 88, number: true, only: "widest", cell: (row) => <Amount value={row.sent_bytes} as={bytes} /> },
        { title: "Age", width: 80, number: true, only: "wide", cell: (row) => <Amount value={row.age_seconds} as={seconds} /> },
        { title: "", width: 76, cell: (row) => <Close connection={row} /> },
      ]} />
    </>
  );
}
