// A button that opens a dialog, which changes something and shows how walrus-cli and curl would do the same.
import { ChangeEvent, ReactNode, SubmitEvent, useEffect, useRef, useState } from "react";
import { createPortal } from "react-dom";
import { Call, contentType, refresh, send } from "../api/client";
import { Session, useSession } from "../api/session";
import type { DeletionPreview } from "../api/types";
import { quoted } from "./format";
import { deletesRecords, dryRun, Losses } from "./losses";
import { Command, Failure, UserText } from "./text";

export function curlLogin({ user, byOauth }: Session): string[] {
  if (byOauth) return ["--oauth2-bearer", "TOKEN"];
  return user ? ["-u", user] : [];
}

export function curlLine({ method, url, body }: Call, session: Session): string {
  const hidden = (name: string, value: unknown) => (name === "password" ? "PASSWORD" : value);
  const text = typeof body === "object" ? JSON.stringify(body, hidden) : body;
  const content = body instanceof File ? ["--data-binary", `@${body.name}`] : ["--data-raw", text ?? ""];
  const data = body === undefined ? [] : ["-H", `Content-Type: ${contentType(body)}`, ...content];
  return ["curl", ...curlLogin(session), "-X", method, new URL(url, location.href).href, ...data].map(quoted).join(" ");
}

const MAX_COMMAND_CHARACTERS = 4096;

export const needsAcl = (acl: string): string => `Needs the ACL: ${acl}`;

export interface DialogProps<Answer> {
  title: ReactNode;
  verb: string;
  call: Call;
  /** In place of `call`, for a change that takes several requests. */
  perform?: () => Promise<Answer>;
  /** The words after walrus-cli, if it has a command for this. */
  cli?: string[];
  /** For what cannot be undone: the name that the user must type. */
  confirm?: string;
  /** For a change that may delete records: a dry run comes first, and if it finds any, the user must type this name. */
  confirmLosses?: string;
  disabled?: boolean;
  done?: (answer: Answer) => void;
  /** With this the dialog stays open, and shows what came of it. */
  result?: (answer: Answer) => ReactNode;
  close: () => void;
  children?: ReactNode;
}

export function Dialog<Answer>({ title, verb, call, cli, confirmLosses, disabled, done, close, children, ...rest }: DialogProps<Answer>) {
  const session = useSession();
  const ref = useRef<HTMLDialogElement>(null);
  const [typed, setTyped] = useState("");
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<Error>();
  const [outcome, setOutcome] = useState<ReactNode>();
  const [counted, setCounted] = useState<{ call: string; preview: DeletionPreview }>();
  const losses = counted?.call === JSON.stringify(call) ? counted.preview : undefined;
  const confirm = losses ? confirmLosses : rest.confirm;
  useEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    dialog?.addEventListener("close", close);
    return () => dialog?.removeEventListener("close", close);
  }, [close]);
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    setBusy(true);
    try {
      const preview = confirmLosses === undefined || losses ? undefined : await dryRun(call);
      if (preview && deletesRecords(preview)) {
        setTyped("");
        setError(undefined);
        setCounted({ call: JSON.stringify(call), preview });
      } else {
        const answer = await (rest.perform?.() ?? send<Answer>(call));
        if (rest.result) setOutcome(rest.result(answer));
        else ref.current?.close();
        done?.(answer);
      }
    } catch (thrown) {
      setError(thrown as Error);
    }
    setBusy(false);
    refresh();
  };
  const curl = curlLine(call, session);
  const form = (
    <form onSubmit={submit} aria-busy={isBusy}>
      {children}
      {losses && <Losses preview={losses} isByRetention />}
      {confirm !== undefined && (
        <label className="field">
          <span>Type <UserText text={confirm} /> to confirm</span>
          <input name="confirm" className="mono" autoComplete="off" value={typed} onChange={(event) => setTyped(event.target.value)} />
        </label>
      )}
      {cli && <Command line={["walrus-cli", ...cli].map(quoted).join(" ")} />}
      {!rest.perform && curl.length <= MAX_COMMAND_CHARACTERS && <Command line={curl} />}
      <Failure error={error} />
      <div className="bar">
        {isBusy && <span className="muted">Working…</span>}
        <button type="button" onClick={() => ref.current?.close()}>Cancel</button>
        <button className={confirm === undefined ? "primary" : "primary danger"} disabled={isBusy || disabled || (confirm !== undefined && typed !== confirm)}>
          {verb}
        </button>
      </div>
    </form>
  );
  // Outside its row: a table that sorts itself again would move the dialog, which closes it.
  return createPortal(
    <dialog ref={ref} aria-labelledby="dialog-title" onKeyDown={(event) => event.stopPropagation()} onClick={(event) => event.stopPropagation()}>
      <h2 id="dialog-title">{title} <span className="in-cluster">in the cluster <b><UserText text={session.clusterName} /></b></span></h2>
      {outcome ? <Outcome>{outcome}</Outcome> : form}
    </dialog>,
    document.body,
  );
}

const closeDialog = ({ currentTarget }: { currentTarget: Element }) => currentTarget.closest("dialog")?.close();
const Outcome = ({ children }: { children: ReactNode }) =>
  <><div role="status">{children}</div><div className="bar"><button className="primary" autoFocus onClick={closeDialog}>Close</button></div></>;

interface ActionProps {
  label: string;
  className?: string;
  /** The ACL that the user lacks for it, such as "write topic". */
  lacks?: string | false;
  dialog: (close: () => void) => ReactNode;
}

export function Action({ label, className, lacks, dialog }: ActionProps) {
  const { mayChange } = useSession();
  const [isOpen, setOpen] = useState(false);
  const [close] = useState(() => () => setOpen(false));
  const refusal = !mayChange ? "This port shows only the status: see --http-api" : lacks ? needsAcl(lacks) : undefined;
  return (
    <>
      <button type="button" className={className} disabled={refusal !== undefined} title={refusal} onClick={() => setOpen(true)}>{label}</button>
      {isOpen && dialog(close)}
    </>
  );
}

/** The texts of a form, and the attributes that tie a control to one of them. */
export function useFields<Name extends string>(initial: Record<Name, string>) {
  const [values, setValues] = useState(initial);
  const bind = (name: Name) => ({
    name,
    value: values[name],
    autoComplete: "off",
    spellCheck: false,
    onChange: ({ target }: ChangeEvent<HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement>) =>
      setValues((old) => ({ ...old, [name]: target.value })),
  });
  return [values, bind] as const;
}

export const Field = ({ label, children }: { label: string; children: ReactNode }) =>
  <label className="field"><span>{label}</span>{children}</label>;

export function Check({ label, checked, set }: { label: string; checked: boolean; set: (checked: boolean) => void }) {
  return <label className="check"><input type="checkbox" checked={checked} onChange={(event) => set(event.target.checked)} />{label}</label>;
}
