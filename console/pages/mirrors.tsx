// What the cluster copies from other clusters, and how far behind it is.
import { api } from "../api/client";
import type { Mirror, MirrorList } from "../api/types";
import { useResource } from "../api/use_resource";
import { counted, whole } from "../ui/format";
import { href } from "../ui/route";
import { Table } from "../ui/table";
import { Failure, State, Tone, UserText } from "../ui/text";
import { LagTime, TopicLink } from "./shared";

const TONES: Record<Mirror["state"], Tone> = { copying: "good", starting: "muted", paused: "muted", failing: "warning", stopped: "bad" };

function Summary({ mirror }: { mirror: Mirror }) {
  return (
    <>
      <State tone={TONES[mirror.state]}>{mirror.state}</State> · {counted(mirror.topic_count, "topic")} · {counted(mirror.group_count, "group")} ·
      lag {counted(mirror.lag_records, "record")}, <LagTime value={mirror.lag_seconds} />
    </>
  );
}

export function MirrorNotes() {
  const { data } = useResource<MirrorList>(api(["mirrors"]));
  return (
    <>
      {data?.mirrors.map((mirror) => (
        <p key={mirror.name}><a href={href(["mirrors"])}>Mirror <UserText text={mirror.name} /></a> <Summary mirror={mirror} /></p>
      ))}
    </>
  );
}

function MirrorSection({ mirror }: { mirror: Mirror }) {
  const problems = mirror.topics.filter(({ problem }) => problem).map(({ name, problem }) => ({ topic: name, text: problem }));
  return (
    <section>
      <h2><UserText text={mirror.name} /> <span className="muted">of <UserText text={mirror.settings.source.join(", ")} /></span></h2>
      <p><Summary mirror={mirror} />{mirror.topic_count > mirror.topics.length && ` · ${whole(mirror.topics.length)} topics are shown`}</p>
      <Table label={`Topics of ${mirror.name}`} rows={mirror.topics} id={(row) => row.name} empty="It copies no topic now." columns={[
        { title: "Topic", cell: (row) => <TopicLink name={row.name} /> },
        { title: "State", width: 104, cell: (row) => <State tone={TONES[row.state]}>{row.state}</State> },
        { title: "Partitions", width: 104, number: true, only: "wide", cell: (row) => whole(row.partitions) },
        { title: "Skipped", width: 104, number: true, only: "wide", cell: (row) => whole(row.skipped_records) },
        { title: "Lag", width: 104, number: true, only: "wide", cell: (row) => whole(row.lag_records) },
        { title: "Behind", width: 104, number: true, cell: (row) => <LagTime value={row.lag_seconds} /> },
      ]} />
      {[...problems, ...mirror.notices].map(({ topic, text }, at) => <p key={at}><UserText text={topic ? `${topic}: ${text}` : text} /></p>)}
    </section>
  );
}

export function MirrorsPage() {
  const { data, error } = useResource<MirrorList>(api(["mirrors"]));
  return (
    <>
      <div className="bar"><h1>Mirrors <span className="muted">{data && whole(data.mirrors.length)}</span></h1></div>
      <Failure error={error} />
      {data?.mirrors.length === 0 && <p><code>walrus-cli mirror add</code> copies topics from Kafka or another Walrus.</p>}
      {data?.mirrors.map((mirror) => <MirrorSection key={mirror.name} mirror={mirror} />)}
    </>
  );
}
