// Kafka's client quotas.
import { api } from "../api/client";
import type { Quota, QuotaList } from "../api/types";
import { useResource } from "../api/use_resource";
import { Action, Dialog, Field, useFields } from "../ui/action";
import { byteRate, rate } from "../ui/format";
import { Meaning } from "../ui/setting";
import { PAGE_ROWS, Table } from "../ui/table";
import { Absent, Amount, Failure, UserText } from "../ui/text";
import { parseSetting, withUnit } from "../ui/units";

/** As Kafka's tools write it. To the API it is an empty name. */
const DEFAULT = "<default>";
const PARTS = { user: "User", client_id: "Client id", ip: "Or an IP address" };
const RATES = { producer_byte_rate: "Writes a second, as 10 MB", consumer_byte_rate: "Reads a second, as 10 MB",
  connection_creation_rate: "New connections a second" };
type Part = keyof typeof PARTS;
type Rate = keyof typeof RATES;

const partsOf = (quota: Quota) => (Object.keys(PARTS) as Part[]).filter((part) => quota[part] !== undefined);
const ratesFor = ({ ip }: Quota): Rate[] => (ip === undefined ? ["producer_byte_rate", "consumer_byte_rate"] : ["connection_creation_rate"]);
const entityOf = (quota: Quota): Quota => Object.fromEntries(partsOf(quota).map((part) => [part, quota[part]]));
const entityWords = (quota: Quota) => partsOf(quota).map((part) => `${part.replace("_", "-")}=${quota[part] || DEFAULT}`);
const change = (body: object) => ({ method: "PATCH", url: api(["quotas"]), body }) as const;

/** Only the rates that the user has changed are sent. */
export function SetQuota({ quota = {}, isListed = false, close }: { quota?: Quota; isListed?: boolean; close: () => void }) {
  const nameOf = (part: Part) => (quota[part] === "" ? DEFAULT : quota[part] ?? "");
  const textOf = (name: Rate) => withUnit(name, String(quota[name] ?? ""));
  const [fields, bind] = useFields<Part | Rate>({ user: nameOf("user"), client_id: nameOf("client_id"), ip: nameOf("ip"),
    producer_byte_rate: textOf("producer_byte_rate"), consumer_byte_rate: textOf("consumer_byte_rate"),
    connection_creation_rate: textOf("connection_creation_rate") });
  const parts = Object.keys(PARTS) as Part[];
  const entity: Quota = Object.fromEntries(parts.filter((part) => fields[part]).map((part) => [part, fields[part] === DEFAULT ? "" : fields[part]]));
  const changed = ratesFor(entity).filter((name) => fields[name] !== textOf(name)).map((name) => ({ name, ...parseSetting(name, fields[name]) }));
  const rates = Object.fromEntries(changed.map(({ name, value }) => [name, value || "0"]));
  return (
    <Dialog title="Set a quota" verb="Save" close={close} call={change({ ...entity, ...rates })}
      disabled={partsOf(entity).length === 0 || changed.length === 0 || changed.some(({ error }) => error)}
      cli={["quota", "set", ...entityWords(entity), ...Object.entries(rates).map(([name, value]) => `${name}=${value === "0" ? "" : value}`)]}>
      <p>It limits Kafka clients on each node. {DEFAULT} stands for all that have no quota of their own.</p>
      <div className="fields">
        {(isListed ? partsOf(quota) : parts).map((part) => (
          <Field key={part} label={PARTS[part]}><input {...bind(part)} className="mono" placeholder="any" disabled={isListed} /></Field>
        ))}
      </div>
      <div className="fields">
        {ratesFor(entity).map((name) => (
          <Field key={name} label={RATES[name]}>
            <input {...bind(name)} placeholder={isListed ? "no limit" : "as it is"} />
            <Meaning name={name} text={fields[name]} />
          </Field>
        ))}
      </div>
    </Dialog>
  );
}

function RemoveQuota({ quota, close }: { quota: Quota; close: () => void }) {
  const zeros = Object.fromEntries(ratesFor(quota).map((name) => [name, 0]));
  return (
    <Dialog title={<>Remove the quota of <UserText text={entityWords(quota).join(" ")} /></>} verb="Remove" close={close}
      call={change({ ...entityOf(quota), ...zeros })} cli={["quota", "delete", ...entityWords(quota)]} />
  );
}

const NAMES = { user: "user", client_id: "client id", ip: "IP" };
const Name = ({ name }: { name?: string }) => (name ? <UserText text={name} /> : <Absent>default</Absent>);

const Limits = ({ quota: { producer_byte_rate: writes, consumer_byte_rate: reads, connection_creation_rate: connections } }: { quota: Quota }) => (
  <>
    {writes && <div>writes <Amount value={writes} as={byteRate} /></div>}
    {reads && <div>reads <Amount value={reads} as={byteRate} /></div>}
    {connections && <div>connects <Amount value={connections} as={rate} /></div>}
  </>
);

/** `filter`: a text in their names. */
export function Quotas({ filter }: { filter: string }) {
  const { data, error } = useResource<QuotaList>(api(["quotas"]));
  const quotas = data?.quotas.filter((quota) => partsOf(quota).some((part) => quota[part]?.includes(filter)));
  return (
    <>
      <div className="bar section">
        <h2>Quotas</h2>
        <span className="muted grow">{quotas && quotas.length > PAGE_ROWS && `The first ${PAGE_ROWS} are shown. The filter finds the others.`}</span>
        <Action label="Add quota" dialog={(close) => <SetQuota close={close} />} />
      </div>
      <Failure error={error} />
      <Table label="Quotas" rows={quotas?.slice(0, PAGE_ROWS)} id={(quota) => JSON.stringify(entityOf(quota))}
        empty={filter ? "No quota matches." : "No client has a quota."} columns={[
          { title: "For", cell: (quota) => partsOf(quota).map((part) => <div key={part}>{NAMES[part]} <Name name={quota[part]} /></div>) },
          { title: "Limits", cell: (quota) => <Limits quota={quota} /> },
          { title: "", width: 140, number: true, cell: (quota) => (
            <>
              <Action label="Edit" dialog={(close) => <SetQuota quota={quota} isListed close={close} />} />
              <Action label="Remove" className="danger" dialog={(close) => <RemoveQuota quota={quota} close={close} />} />
            </>
          ) },
        ]} />
    </>
  );
}
