// The transactions that readers wait for.
import { api } from "../api/client";
import { useSession } from "../api/session";
import type { Transaction, TransactionList } from "../api/types";
import { useResource } from "../api/use_resource";
import { Action, Dialog } from "../ui/action";
import { counted, plain, seconds, whole } from "../ui/format";
import { href, useRoute } from "../ui/route";
import { Table } from "../ui/table";
import { Amount, Failure, State, UserText } from "../ui/text";
import { LagTime, partitionName, TopicLink } from "./shared";

/** Shorter transactions come and go between two loads of a page. */
const NOTICED_MS = 5000;

function Abort({ transaction: { transactional_id: id, serial, partition_count } }: { transaction: Transaction }) {
  return (
    <Action label="Abort" className="danger" lacks={useSession().lacksAlterCluster} dialog={(close) => (
      <Dialog title={<>Abort the transaction of <UserText text={id} /></>} verb="Abort" confirm={id} close={close}
        call={{ method: "DELETE", url: api(["transactions", id], { serial }) }} cli={["transaction", "abort", id]}>
        <p>Its records in {counted(partition_count, "partition")} are discarded, and its producer is fenced.</p>
      </Dialog>
    )} />
  );
}

export function HeldBackNote({ topic }: { topic: string }) {
  const { data } = useResource<TransactionList>(api(["transactions"], { topic }));
  const oldest = data?.transactions.find(({ age_ms }) => (age_ms ?? 0) >= NOTICED_MS);
  if (!oldest) return null;
  return (
    <p>
      <State tone="warning">Readers wait</State> for the transaction of <UserText text={oldest.transactional_id} />, which began{" "}
      {plain(seconds((oldest.age_ms ?? 0) / 1000))} ago. <a href={href(["transactions"], { topic })}>Show transactions</a>
    </p>
  );
}

function partitionsOf({ partitions, partition_count }: Transaction): string {
  const names = partitions.map(({ topic, partition }) => partitionName(topic, partition));
  return [...names, ...(partition_count > names.length ? [`(${whole(partition_count)} in all)`] : [])].join(" ");
}

export function TransactionsPage() {
  const { topic } = useRoute().query;
  const { data, error } = useResource<TransactionList>(api(["transactions"], { topic }));
  return (
    <>
      <div className="bar">
        <h1>Transactions <span className="muted">{data && whole(data.total)}</span></h1>
        {topic && <span>in <TopicLink name={topic} /></span>}
        {data && data.total > data.transactions.length && <span className="muted">The oldest {data.transactions.length} are shown.</span>}
      </div>
      <Failure error={error} />
      <Table label="Transactions" rows={data?.transactions} id={(row) => `${row.serial} ${row.transactional_id}`}
        empty="No transaction holds readers back." columns={[
          { title: "Transactional id", cell: (row) => <UserText text={row.transactional_id} /> },
          { title: "State", width: 104, only: "wide", cell: (row) => row.state },
          { title: "Partitions", only: "wide", cell: (row) => <UserText text={partitionsOf(row)} /> },
          { title: "Age", width: 104, number: true, cell: (row) => <LagTime value={row.age_ms === null ? null : row.age_ms / 1000} /> },
          { title: "Timeout", width: 104, number: true, only: "wide", cell: (row) => <Amount value={row.timeout_ms / 1000} as={seconds} /> },
          { title: "", width: 80, number: true, cell: (row) => row.state === "open" && <Abort transaction={row} /> },
        ]} />
    </>
  );
}
