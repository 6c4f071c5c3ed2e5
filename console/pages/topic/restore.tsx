// Undoes a deletion, a trim or a lower retention, from the bucket.
import { useState } from "react";
import { api } from "../../api/client";
import { useSession } from "../../api/session";
import type { Restored } from "../../api/types";
import { Action, Check, Dialog, Field, useFields } from "../../ui/action";
import { counted } from "../../ui/format";
import { usePosition } from "../../ui/position";
import { TopicLink } from "../shared";

function Outcome({ topic, restored }: { topic: string; restored: Restored }) {
  const { checkpoint, until, partial, prepended, records, offsets, warnings } = restored;
  const link = <TopicLink name={topic} />;
  return (
    <>
      {checkpoint === null && <p>The deletion of {link} had not finished, and is cancelled. No record was deleted.</p>}
      {prepended !== null && <p>{prepended} records are back at the start of {link}, which keeps all its later ones.</p>}
      {checkpoint !== null && prepended === null && <p>{link} is restored as of {checkpoint}{until && `, with the later records up to ${until}`}.</p>}
      {records !== null && <p>It has {counted(records, "record")}.</p>}
      {offsets !== null && <p>It has what compaction has left of {counted(offsets, "record")}.</p>}
      {partial && <p className="warning">That checkpoint is partial, so records may be missing.</p>}
      {warnings.map((text) => <p key={text} className="warning">{text.charAt(0).toUpperCase() + text.slice(1)}</p>)}
    </>
  );
}

function Restore({ topic, close }: { topic: string; close: () => void }) {
  const [{ name, at: typed, copy }, bind] = useFields({ name: topic, at: "", copy: "" });
  const [at, shownTime] = usePosition(typed);
  const [wantsLater, setWantsLater] = useState(false);
  const hasLater = wantsLater && at !== "";
  return (
    <Dialog<Restored> title="Restore a topic" verb="Restore" disabled={!name} close={close}
      call={{ method: "POST", url: api(["topics", name || "NAME", "restore"], { at, as: copy, with_later_records: hasLater }) }}
      cli={["topic", "restore", name || "NAME", ...(at ? ["--at", at] : []), ...(copy ? ["--as", copy] : []), ...(hasLater ? ["--with-later-records"] : [])]}
      result={(restored) => <Outcome topic={copy || name} restored={restored} />}>
      <p>This undoes a deletion, a trim or a lower retention, from the backup in the bucket.</p>
      <Field label="Topic"><input {...bind("name")} className="mono" /></Field>
      <div className="fields">
        <Field label="A time before the mistake, as 21:00 or -1h">
          <input {...bind("at")} className="mono" placeholder="not needed for a deleted topic" />{shownTime}
        </Field>
        <Field label="As a copy with this name"><input {...bind("copy")} className="mono" placeholder="no copy" /></Field>
      </div>
      {at && <Check label="Also the records that were written after that time" checked={wantsLater} set={setWantsLater} />}
    </Dialog>
  );
}

export function RestoreAction({ topic = "" }: { topic?: string }) {
  return <Action label="Restore topic" lacks={useSession().lacksAlterCluster} dialog={(close) => <Restore topic={topic} close={close} />} />;
}
