// The dialog that resets the offsets of a group, in one of its topics or in all.
import { useEffect, useState } from "react";
import { api, Call, send } from "../api/client";
import type { Group, GroupRow, Seek } from "../api/types";
import { Dialog, Field, useFields } from "../ui/action";
import { counted, whole } from "../ui/format";
import { POSITIONS, usePosition } from "../ui/position";
import { Failure, UserText } from "../ui/text";

const TYPING_MS = 250;
const OFFSET = /^\d+$|^\d+:\d+(,\d+:\d+)*$/;

export const kindWords = (kind?: string): string[] => (kind ? ["--kind", kind === "kafka" ? "kafka" : "cursor"] : []);

/** `url` lacks the position. */
type Target = { topic: string; url: string; to: string };
/** `targets` have the offsets that were counted, since a position such as latest moves on while the user confirms. */
type Effect = Pick<Seek, "again" | "skipped" | "creates"> & { targets: Target[] };

const seekCall = ({ url, to }: Target, isDryRun = false): Call => ({ method: "POST", url, body: { to, ...(isDryRun && { dry_run: true }) } });

/** One topic after the other, up to the first that fails. */
async function seekAll(targets: Target[], isDryRun: boolean, isWanted = () => true): Promise<Effect> {
  const sum: Effect = { again: 0, skipped: 0, targets: [] };
  for (const [index, target] of targets.entries()) {
    if (!isWanted()) break;
    const seek = await send<Seek>(seekCall(target, isDryRun)).catch((error: Error) => {
      const done = isDryRun || index === 0 ? "" : `Only the topics before ${target.topic} were reset. `;
      throw targets.length === 1 ? error : new Error(`${done}${target.topic}: ${error.message}`);
    });
    sum.again += seek.again;
    sum.skipped += seek.skipped;
    sum.creates ||= seek.creates;
    sum.targets.push({ ...target, to: seek.partitions.map(({ partition, to }) => `${partition}:${to}`).join(",") });
  }
  return sum;
}

function useDryRun(targets: Target[]): { effect?: Effect; error?: Error } {
  const key = JSON.stringify(targets);
  const [known, setKnown] = useState<{ key: string; effect?: Effect; error?: Error }>();
  useEffect(() => {
    let isWanted = true;
    const ask = () => seekAll(JSON.parse(key), true, () => isWanted).then((effect) => ({ effect }), (error: Error) => ({ error }));
    const timer = setTimeout(() => ask().then((answer) => isWanted && setKnown({ key, ...answer })), TYPING_MS);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [key]);
  return known?.key === key ? known : {};
}

interface Props {
  group: GroupRow;
  /** All its topics, by name. */
  topics: string[];
  /** The group in the topic that is chosen at first. Without it, all topics are. */
  shown?: Group;
  /** Whether a group of another kind has this name. */
  hasTwin: boolean;
  /** Gets the topics in which the group was reset. */
  done: (topics: string[]) => void;
  close: () => void;
}

export function ResetOffsets({ group: { name, kind, type }, topics, shown, hasTwin, done, close }: Props) {
  const [{ to: typed, topic, ...fields }, bind] = useFields({ to: "earliest", topic: shown?.topic ?? "", partition: "" });
  const [to, shownTime] = usePosition(typed);
  const partitions = shown?.topic === topic ? shown.partitions : undefined;
  const partition = partitions && fields.partition;
  const twinKind = hasTwin ? kind : undefined;
  // With a kind the node creates no group. A share group has no work queue in a topic until its members fetch there.
  const query = { partition, kind: partitions || type === "share" ? twinKind : kind };
  const targets = (topic ? [topic] : topics).map((each) => ({ topic: each, to, url: api(["topics", each, "groups", name, "seek"], query) }));
  const lacksTopic = targets.length > 1 && OFFSET.test(to);
  const { effect, error } = useDryRun(lacksTopic ? [] : targets);
  const refusal = lacksTopic ? new Error("An offset needs one topic. For all topics, give earliest, latest or a time.") : error;
  const where = [...(topic ? ["--topic", topic] : []), ...(partition ? ["--partition", partition] : [])];
  return (
    <Dialog title={<>Reset the offsets of <UserText text={name} /></>} verb="Reset" disabled={!effect || lacksTopic} close={close}
      call={seekCall((effect?.targets ?? targets)[0])} perform={effect && targets.length > 1 ? () => seekAll(effect.targets, false) : undefined}
      done={() => done(targets.map((target) => target.topic))} cli={["group", "reset", name, ...where, "--to", to, ...kindWords(twinKind)]}>
      <div className="fields">
        <Field label={`To: ${POSITIONS}`}><input {...bind("to")} className="mono" />{shownTime}</Field>
        {topics.length > 1 && (
          <Field label="Topic">
            <select {...bind("topic")}>
              <option value="">all {topics.length} topics</option>
              {topics.map((each) => <option key={each} value={each}>{each}</option>)}
            </select>
          </Field>
        )}
        {partitions && (
          <Field label="Partition">
            <select {...bind("partition")}>
              <option value="">all</option>
              {partitions.map((one) => <option key={one.partition}>{one.partition}</option>)}
            </select>
          </Field>
        )}
      </div>
      {refusal ? <Failure error={refusal} /> : (
        <p role="status">{effect ? `${counted(effect.again, "record")} will come again, and ${whole(effect.skipped)} will be skipped.` : "Counting…"}</p>
      )}
      {effect?.creates && <p className="warning">There is no such group. This creates it.</p>}
    </Dialog>
  );
}
