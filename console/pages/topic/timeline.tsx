// How many records the topic has from which time. A bar leads to its first record.
import { api } from "../../api/client";
import type { Timeline as Counts, Topic } from "../../api/types";
import { useResource } from "../../api/use_resource";
import { counted, dateTime } from "../../ui/format";

/** Each answer costs the node a search for every bar and partition. */
const EVERY_MS = 60_000;

interface Props {
  topic: Topic;
  partition?: string;
  /** The times of the records in the table. */
  shown: number[];
  jump: (position: string) => void;
}

export function Timeline({ topic, partition, shown, jump }: Props) {
  const { data } = useResource<Counts>(api(["topics", topic.name, "timeline"], { partition }), EVERY_MS);
  if (!data || data.records.length === 0) return null;
  const { start_ms, step_ms, records } = data;
  const max = Math.max(1, ...records);
  const marked = new Set(shown.map((ms) => Math.min(records.length - 1, Math.floor((ms - start_ms) / step_ms))));
  const isPartial = !partition && data.partitions_counted < topic.partitions;
  return (
    <>
      <div className="timeline" role="group" aria-label="Records over time">
        {records.map((count, index) => {
          const ms = start_ms + index * step_ms;
          return (
            <button key={index} tabIndex={-1} className={marked.has(index) ? "shown" : undefined}
              title={`${counted(count, "record")} from ${dateTime(ms)}`} onClick={() => jump(new Date(ms).toJSON() ?? `@${ms}`)}>
              <span style={{ height: count === 0 ? 0 : `${Math.max(5, (100 * count) / max)}%` }} />
            </button>
          );
        })}
      </div>
      <div className="ends">
        <span>{dateTime(start_ms, false)}</span>
        {isPartial && <span>{data.partitions_counted} of {topic.partitions} partitions</span>}
        <span>{dateTime(start_ms + records.length * step_ms, false)}</span>
      </div>
    </>
  );
}
