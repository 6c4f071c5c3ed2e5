// What a change would delete, as its dry run tells.
import { useEffect, useState } from "react";
import { Call, send } from "../api/client";
import type { DeletionPreview } from "../api/types";
import { counted, whole } from "./format";
import { Failure, UserText } from "./text";

const TYPING_MS = 250;

export const dryRun = (call: Call): Promise<DeletionPreview> =>
  send<DeletionPreview>({ ...call, url: `${call.url}${call.url.includes("?") ? "&" : "?"}dry_run=true` });

export const deletesRecords = ({ topics, unlisted_topics }: DeletionPreview): boolean => topics.length + unlisted_topics > 0;

/** `isByRetention`: a setting changes, and the records go later. */
export function Losses({ preview, isByRetention = false }: { preview: DeletionPreview; isByRetention?: boolean }) {
  if (!deletesRecords(preview)) return <p role="status">This deletes none of the present records.</p>;
  return (
    <div role="status">
      {preview.topics.map(({ name, records, of_records, groups, has_more_groups, begins_compaction, uncounted_partitions }) => (
        <div key={name}>
          {records > 0 && <p className="warning"><UserText text={name} />: up to {whole(records)} of {counted(of_records, "record")} are deleted.</p>}
          {groups.map((group) => <p key={group.name}>The group <UserText text={group.name} /> has not read {whole(group.unread)} of them.</p>)}
          {has_more_groups && <p>More groups have not read them.</p>}
          {begins_compaction && <p className="warning">Compaction deletes all but the newest record of each key.</p>}
          {uncounted_partitions > 0 && <p className="warning">{counted(uncounted_partitions, "partition")} could not be counted.</p>}
        </div>
      ))}
      {preview.unlisted_topics > 0 && <p className="warning">Records are deleted in {counted(preview.unlisted_topics, "topic")} that you may not describe.</p>}
      {isByRetention && preview.topics.some(({ records }) => records > 0) && (
        <p>
          They do not go at once: retention deletes whole segments, and only sealed ones. With a limit by age, a segment goes that long after it
          was sealed, and the count includes records that reach this age within the next hour.
        </p>
      )}
      {preview.has_bucket && !preview.backup_warning && <p>The backup can undo this with Restore topic, for as long as it keeps its checkpoints.</p>}
      {!preview.has_bucket && <p>The cluster has no backup, so this cannot be undone.</p>}
      {preview.backup_warning && <p className="warning">{preview.backup_warning}</p>}
    </div>
  );
}

/** The dry run of a call without a body, if there is one. It is counted anew when the user has changed the call. */
export function usePreview(call?: Call): { preview?: DeletionPreview; error?: Error } {
  const { method, url } = call ?? {};
  const [known, setKnown] = useState<{ url: string; preview?: DeletionPreview; error?: Error }>();
  useEffect(() => {
    if (!method || !url) return undefined;
    let isWanted = true;
    const ask = () => dryRun({ method, url }).then((preview) => ({ preview }), (error: Error) => ({ error }));
    const timer = setTimeout(() => ask().then((answer) => isWanted && setKnown({ url, ...answer })), TYPING_MS);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [method, url]);
  return known && known.url === url ? known : {};
}

export function CountedLosses({ preview, error }: ReturnType<typeof usePreview>) {
  if (error) return <Failure error={error} />;
  return preview ? <Losses preview={preview} /> : <p role="status">Counting…</p>;
}
