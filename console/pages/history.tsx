// The charts of the cluster, of a topic or of a group.
import { api } from "../api/client";
import type { History } from "../api/types";
import { POLL_MS, useResource } from "../api/use_resource";
import { Charts, ChartSpec } from "../ui/chart";
import { byteRate, count, milliseconds, rate, seconds } from "../ui/format";
import { setQuery, useRoute } from "../ui/route";
import { Choice, Failure } from "../ui/text";

const RANGES = { "15m": "15 minutes", "24h": "24 hours" };
const MIN_POINTS = 25;

/** The points from before the nodes started are left out, so that a young cluster's lines fill the chart. */
function firstPoint(series: History["series"]): number {
  const values = series.records_in ?? series.lag_records ?? [];
  return Math.max(0, Math.min(values.findIndex((value) => value !== null), values.length - MIN_POINTS));
}

function chartsOf(series: History["series"], first: number): ChartSpec[] {
  const line = (label: string, name: keyof History["series"], tone = "accent") => ({ label, tone, values: series[name]?.slice(first) ?? [] });
  const serverTone = series.server_errors?.some(Boolean) ? "bad" : "accent";
  return [
    { title: "Records", as: rate, series: [line("in", "records_in"), line("out", "records_out", "second")] },
    { title: "Bytes", as: byteRate, series: [line("in", "bytes_in"), line("out", "bytes_out", "second")] },
    { title: "Write latency", as: milliseconds, series: [line("p50", "write_p50_ms"), line("p99", "write_p99_ms", "second")] },
    { title: "Errors", as: rate, series: [line("client", "client_errors", "muted"), line("server", "server_errors", serverTone)] },
    { title: "Lag in records", as: count, series: [line("", "lag_records")] },
    { title: "Lag in time", as: seconds, series: [line("", "lag_seconds")] },
  ].filter((chart) => chart.series[0].values.length > 0);
}

export function HistoryCharts({ title, of = {} }: { title: string; of?: { topic?: string; group?: string; kind?: string } }) {
  const range = useRoute().query.range === "24h" ? "24h" : "15m";
  const { data, error } = useResource<History>(api(["history"], { ...of, range }), range === "24h" ? 12 * POLL_MS : POLL_MS);
  const first = data ? firstPoint(data.series) : 0;
  const marks = (data?.series.raft_leader_changes ?? []).flatMap((changes, index) => (changes ? [index - first] : []));
  return (
    <section>
      <div className="bar section">
        <h2 className="grow">{title}</h2>
        <Choice label="Range" options={RANGES} value={range} choose={(chosen) => setQuery({ range: chosen })} />
      </div>
      {!data ? <Failure error={error} /> :
        <Charts charts={chartsOf(data.series, first)} times={{ startMs: data.start_ms + first * data.step_ms, stepMs: data.step_ms, marks }} />}
    </section>
  );
}
