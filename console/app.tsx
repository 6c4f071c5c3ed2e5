// The frame of every page: the top bar, the login, and which page the URL names.
import { Component, ReactNode, SubmitEvent, useEffect, useMemo, useState } from "react";
import { api, hasToken, send, setToken } from "./api/client";
import { takeExpiry } from "./api/sign_on";
import { SessionContext } from "./api/session";
import type { Cluster, Login } from "./api/types";
import { POLL_MS, Resource, useResource } from "./api/use_resource";
import { AccessPage } from "./pages/access";
import { DefaultsPage } from "./pages/configs";
import { DiagnosticsPage } from "./pages/diagnostics";
import { GroupPage, WholeGroupPage } from "./pages/group";
import { GroupsPage } from "./pages/groups";
import { LoginPage } from "./pages/login";
import { MirrorsPage } from "./pages/mirrors";
import { NodePage, NodesPage } from "./pages/nodes";
import { OverviewPage, Verdict } from "./pages/overview";
import { TopicPage } from "./pages/topic/topic";
import { TopicsPage } from "./pages/topics";
import { TransactionsPage } from "./pages/transactions";
import { plain, seconds } from "./ui/format";
import { go, href, useRoute } from "./ui/route";
import { Failure, State, UserText } from "./ui/text";

const SECTIONS = { "": "Overview", topics: "Topics", groups: "Groups", nodes: "Nodes", access: "Access" };
/** The others need the ACL describe cluster. */
const FOR_ALL = ["topics", "groups"];

/** A page that fails leaves the top bar in place. */
class Boundary extends Component<{ children: ReactNode }, { error?: Error }> {
  state: { error?: Error } = {};
  static getDerivedStateFromError = (error: Error) => ({ error });

  render() {
    return this.state.error ? <><h1>This page has failed</h1><Failure error={this.state.error} /></> : this.props.children;
  }
}

function Page({ cluster, login }: { cluster: Resource<Cluster>; login: Login }) {
  const { path: [section = "", first, second], query } = useRoute();
  switch (section) {
    case "": return login.may_describe_cluster ? <OverviewPage cluster={cluster} /> : <TopicsPage />;
    case "topics": return first ? <TopicPage name={first} /> : <TopicsPage />;
    case "groups":
      if (second) return <GroupPage topic={first} name={second} kind={query.kind} />;
      return first ? <WholeGroupPage name={first} kind={query.kind} /> : <GroupsPage />;
    case "nodes":
      if (second === "diagnostics") return <DiagnosticsPage id={first} />;
      return first ? <NodePage id={first} /> : <NodesPage cluster={cluster.data} />;
    case "defaults": return <DefaultsPage />;
    case "transactions": return <TransactionsPage />;
    case "mirrors": return <MirrorsPage />;
    case "access": return <AccessPage />;
    default: return <><h1>There is no such page</h1><p><a href="#/">Go to the overview</a></p></>;
  }
}

/** `/` moves to the page's filter, or else to the search for topics. */
function focusSearch(event: KeyboardEvent): void {
  if (event.key !== "/" || event.ctrlKey || event.metaKey || (event.target as Element).closest("input, textarea, select, dialog")) return;
  event.preventDefault();
  (document.querySelector<HTMLElement>("main [type=search]") ?? document.querySelector<HTMLElement>("[name=find]"))?.focus();
}

function Search() {
  const [text, setText] = useState("");
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    go(href(["topics"], { q: text }));
    setText("");
  };
  return (
    <form role="search" onSubmit={submit}>
      <input name="find" aria-label="Find a topic" placeholder="Find a topic  /" autoComplete="off" value={text}
        onChange={(event) => setText(event.target.value)} />
    </form>
  );
}

function User({ login }: { login: Login }) {
  const logOut = () => send({ method: "DELETE", url: api(["login"]) }).catch(() => undefined).then(takeExpiry).then(() => setToken(null));
  if (!login.logged_in) return login.has_users ? <a href="#/login">Log in</a> : null;
  return <><UserText text={login.user} />{hasToken() && <button className="plain" onClick={logOut}>Log out</button>}</>;
}

export function App({ signOnError }: { signOnError?: Error }) {
  const { path } = useRoute();
  const { data: login, error, loadedMs, failedMs } = useResource<Login>(api(["login"]));
  const needsLogin = login?.needs_login ?? error?.status === 401;
  const cluster = useResource<Cluster>(login && !needsLogin ? api(["cluster"]) : null, login?.may_describe_cluster ? POLL_MS : 0);
  const session = useMemo(() => ({
    clusterName: login?.cluster_name ?? "",
    user: login?.logged_in ? login.user : null,
    byOauth: login?.by_oauth ?? false,
    mayChange: login?.full_api ?? false,
    lacksAlterCluster: !login?.may_alter_cluster && "alter cluster",
  }), [login]);
  const title = [session.clusterName, ...path.toReversed(), "Walrus"].filter(Boolean).join(" · ");
  useEffect(() => void (document.title = title), [title]);
  useEffect(() => {
    document.addEventListener("keydown", focusSearch);
    return () => document.removeEventListener("keydown", focusSearch);
  }, []);
  if (needsLogin || path[0] === "login") {
    return <LoginPage cluster={session.clusterName} signOn={login?.single_sign_on} signOnError={signOnError} done={() => path[0] === "login" && go("#/")} />;
  }
  const silence = login && loadedMs && failedMs && `Node ${login.node_id} has not answered for ${plain(seconds(Math.round((failedMs - loadedMs) / 1000)))}.`;
  return (
    <SessionContext value={session}>
      <header className="top">
        <a className="brand" href="#/"><img src="console/icon.svg" alt="" width={22} height={22} />Walrus</a>
        <span className="cluster" title={`The cluster ${session.clusterName}`}><UserText text={session.clusterName} /></span>
        <nav aria-label="Sections">
          {Object.entries(SECTIONS).filter(([section]) => login?.may_describe_cluster !== false || FOR_ALL.includes(section)).map(([section, label]) => (
            <a key={section} href={href([section])} aria-current={section === (path[0] === "defaults" ? "topics" : path[0] ?? "") ? "page" : undefined}>{label}</a>
          ))}
        </nav>
        <span className="grow" />
        <Search />
        {cluster.data && !cluster.error && <a href="#/"><Verdict cluster={cluster.data} /></a>}
        {login && <User login={login} />}
      </header>
      {error && (
        <div className="banner" role="alert">
          <State tone="bad">{silence || error.message}</State> {silence && "What you see is old. Every node serves this console."}
        </div>
      )}
      <main className={error ? "stale" : undefined}>
        {login && <Boundary key={JSON.stringify([path, session.user])}><Page cluster={cluster} login={login} /></Boundary>}
      </main>
    </SessionContext>
  );
}
