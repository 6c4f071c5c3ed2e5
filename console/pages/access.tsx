// Users, ACLs and quotas, and the node's own answer to "may this user do that?".
import { useState } from "react";
import { api } from "../api/client";
import { useSession } from "../api/session";
import type { Acl, AclList, User, UserList } from "../api/types";
import { useResource } from "../api/use_resource";
import { Action, Check, Dialog, Field, useFields } from "../ui/action";
import { byteRate } from "../ui/format";
import { useRoute } from "../ui/route";
import { ListFilter, PAGE_ROWS, Pager, Table } from "../ui/table";
import { Amount, Failure, State, UserText } from "../ui/text";
import { OpenAccessNote, shutsOut, ShutOutWarning } from "./open_access";
import { Quotas } from "./quotas";

const OPERATIONS = ["read", "write", "create", "delete", "alter", "describe", "describe_configs", "alter_configs", "idempotent_write", "all"];
const RESOURCES = ["topic", "group", "transactional-id", "cluster"];

type AclFields = Record<"user" | "operation" | "resource" | "name" | "host", string> & { prefixed: boolean; deny: boolean };

const options = (words: string[]) => words.map((word) => <option key={word}>{word}</option>);
const withoutClusterName = <T extends { resource: string; name: string }>(acl: T) => (acl.resource === "cluster" ? { ...acl, name: "" } : acl);

function aclWords(verb: string, { user, operation, resource, name, prefixed, host, deny }: AclFields): string[] {
  const target = resource === "cluster" ? [resource] : [prefixed ? `${resource}s` : resource, name];
  return ["acl", verb, user, operation, ...target, ...(host && host !== "*" ? ["--host", host] : []), ...(deny ? ["--deny"] : [])];
}

function SetUser({ user, taken = [], close }: { user?: User; taken?: User[]; close: () => void }) {
  const [{ name, password }, bind] = useFields({ name: user?.user ?? "", password: "" });
  const [administrator, setAdministrator] = useState(false);
  const isTaken = taken.some((other) => other.user === name);
  return (
    <Dialog title={user ? <>New password for <UserText text={name} /></> : "Add a user"} verb="Save" close={close}
      disabled={!name || !password || isTaken || !window.isSecureContext}
      call={{ method: "PUT", url: api(["users", name]), body: { password, ...(administrator && { administrator }) } }}
      cli={["user", user ? "password" : "add", name, ...(administrator ? ["--admin"] : [])]}>
      {!user && <Field label={isTaken ? "Name: this user exists" : "Name"}><input {...bind("name")} className="mono" /></Field>}
      <Field label={window.isSecureContext ? "Password" : "Password: needs TLS"}>
        <input {...bind("password")} type="password" autoComplete="new-password" />
      </Field>
      {user ? <p>Connections that logged in with the old one lose their access.</p> :
        <Check label="Administrator: may do everything" checked={administrator} set={setAdministrator} />}
    </Dialog>
  );
}

function UserActions({ user }: { user: User }) {
  const session = useSession();
  const remove = (close: () => void) => (
    <Dialog title={<>Delete the user <UserText text={user.user} /></>} verb="Delete" confirm={user.user} close={close}
      call={{ method: "DELETE", url: api(["users", user.user]) }} cli={["user", "delete", user.user]}>
      <p>The user's ACLs are deleted too, and open connections lose their access at once.</p>
    </Dialog>
  );
  return (
    <>
      <Action label="Password" lacks={user.user !== session.user && session.lacksAlterCluster}
        dialog={(close) => <SetUser user={user} close={close} />} />
      <Action label="Delete" className="danger" lacks={session.lacksAlterCluster} dialog={remove} />
    </>
  );
}

/** The node drops one such prefix. */
const USER_TYPE = /^user:/i;

/** A colon or an equals sign marks a token's user or group, or a certificate's subject. */
function isUnknownUser(typed: string, users: User[]): boolean {
  const name = typed.replace(USER_TYPE, "");
  return !/^(\*|anonymous|)$|[:=]/i.test(name) && !users.some(({ user }) => user === name || user === typed);
}

function AddAcl({ users, close }: { users: User[]; close: () => void }) {
  const [fields, bind] = useFields({ user: "", operation: "read", resource: "topic", name: "", host: "" });
  const [prefixed, setPrefixed] = useState(false);
  const [deny, setDeny] = useState(false);
  const [comesLater, setComesLater] = useState(false);
  const isNamed = fields.resource !== "cluster";
  const acl = withoutClusterName({ ...fields, prefixed: prefixed && isNamed, deny });
  const isFuture = deny && comesLater;
  return (
    <Dialog title="Add an ACL" verb="Add" call={{ method: "POST", url: api(["acls"], { ...acl, ...(isFuture && { future_user: true }) }) }}
      cli={[...aclWords("add", acl), ...(isFuture ? ["--future-user"] : [])]} close={close}>
      <div className="fields">
        <Field label="User, or * for everybody"><input {...bind("user")} className="mono" required /></Field>
        <Field label="Operation"><select {...bind("operation")}>{options(OPERATIONS)}</select></Field>
        <Field label="Resource"><select {...bind("resource")}>{options(RESOURCES)}</select></Field>
        <Field label="Name, or * for all"><input {...bind("name")} className="mono" disabled={!isNamed} required /></Field>
      </div>
      <Field label="Only from this IP address"><input {...bind("host")} className="mono" placeholder="any" /></Field>
      {isNamed && <Check label="The name is a prefix" checked={prefixed} set={setPrefixed} />}
      <Check label="Deny: overrides every ACL that allows" checked={deny} set={setDeny} />
      {deny && <Check label="Future user: the name cannot log in yet" checked={comesLater} set={setComesLater} />}
      {isUnknownUser(fields.user, users) && !isFuture && (
        <p className="warning">
          There is no user <UserText text={fields.user} />. Check the spelling, unless a certificate or token has that name. A common name stands
          for every certificate with it.
        </p>
      )}
    </Dialog>
  );
}

function RemoveAcl({ acl: listed, users, all }: { acl: Acl; users: UserList; all: Acl[] }) {
  const session = useSession();
  // Without a second prefix, the node would also remove the same ACL of the user without it.
  const acl = USER_TYPE.test(listed.user) ? { ...listed, user: `User:${listed.user}` } : listed;
  const isLast = shutsOut(listed, users, all);
  return (
    <Action label="Remove" className="danger" lacks={session.lacksAlterCluster} dialog={(close) => (
      <Dialog title="Remove this ACL" verb="Remove" call={{ method: "DELETE", url: api(["acls"], acl) }} confirm={isLast ? listed.user : undefined}
        cli={aclWords("remove", acl)} close={close}>
        {isLast && <ShutOutWarning acl={listed} users={users} isLoggedIn={session.user !== null} />}
      </Dialog>
    )} />
  );
}

function Question() {
  const [fields, bind] = useFields({ user: "", operation: "read", resource: "topic", name: "", host: "" });
  const isNamed = fields.resource !== "cluster";
  const url = fields.user && (fields.name || !isNamed) ? api(["acls", "check"], withoutClusterName(fields)) : null;
  const { data, error, isCurrent } = useResource<{ allowed: boolean }>(url, 0);
  return (
    <div className="bar filters" id="question">
      May <input {...bind("user")} className="mono" aria-label="User" placeholder="user" />
      <select {...bind("operation")} aria-label="Operation">{options(OPERATIONS.slice(0, -1))}</select> the
      <select {...bind("resource")} aria-label="Resource">{options(RESOURCES)}</select>
      {isNamed && <input {...bind("name")} className="mono" aria-label="Name" placeholder="name" />}
      from <input {...bind("host")} className="mono" aria-label="IP address" placeholder="any address" /> ?
      <span role="status">{data && isCurrent && <State tone={data.allowed ? "good" : "bad"}>{data.allowed ? "Allowed" : "Refused"}</State>}</span>
      <Failure error={error} />
    </div>
  );
}

export function AccessPage() {
  const { q = "", skip } = useRoute().query;
  const { data: users, error } = useResource<UserList>(api(["users"]));
  const all = useResource<AclList>(api(["acls"])).data?.acls;
  const acls = all?.filter((acl) => acl.user.includes(q) || acl.name.includes(q))
    .sort((one, other) => one.user.localeCompare(other.user));
  const lacks = useSession().lacksAlterCluster;
  const first = Number(skip) || 0;
  if (!users) return <><h1>Access</h1><Failure error={error} /></>;
  return (
    <>
      <div className="bar">
        <h1>Access</h1>
        <ListFilter label="Filter by user or name" />
        {all && <OpenAccessNote users={users} acls={all} />}
      </div>
      <Failure error={error} />
      <div className="bar section">
        <h2 className="grow">Users</h2>
        <Action label="Add user" lacks={lacks} dialog={(close) => <SetUser taken={users.users} close={close} />} />
      </div>
      <Table label="Users" rows={users.users.filter(({ user }) => user.includes(q))} id={({ user }) => user}
        empty={q ? "No user matches." : "There are no users. Add an administrator first."} columns={[
          { title: "User", cell: (user) => <UserText text={user.user} /> },
          { title: "Role", cell: (user) => (user.administrator ? "administrator" : "") },
          { title: "Mechanisms", only: "wide", cell: (user) => user.mechanisms.join(", ") },
          { title: "Rate limit", width: 104, number: true, only: "wide",
            cell: (user) => <Amount value={user.bytes_per_second || null} as={byteRate} /> },
          { title: "", width: 164, number: true, cell: (user) => <UserActions user={user} /> },
        ]} />
      <div className="bar section">
        <h2 className="grow">ACLs</h2>
        <Action label="Add ACL" lacks={lacks} dialog={(close) => <AddAcl users={users.users} close={close} />} />
      </div>
      <Table label="ACLs" rows={acls?.slice(first, first + PAGE_ROWS)} id={(acl) => JSON.stringify(acl)} empty="No ACL matches." columns={[
        { title: "User", cell: (acl) => <UserText text={acl.user} /> },
        { title: "Operation", cell: (acl) => (acl.deny ? <State tone="bad">deny {acl.operation}</State> : acl.operation) },
        { title: "Resource", cell: (acl) => (acl.resource === "cluster" ? "cluster" :
          <>{acl.resource}{acl.prefixed && "s with prefix"} <UserText text={acl.name} /></>) },
        { title: "From", only: "wide",
          cell: (acl) => (acl.host === "*" ? <span className="muted">any address</span> : <UserText text={acl.host} />) },
        { title: "", width: 88, number: true, cell: (acl) => <RemoveAcl acl={acl} users={users} all={all ?? []} /> },
      ]} />
      <Pager total={acls?.length} />
      <h2>Check</h2>
      <Question />
      <Quotas filter={q} />
    </>
  );
}
