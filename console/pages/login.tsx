import { SubmitEvent, useEffect, useState } from "react";
import { api, send, setToken } from "../api/client";
import { beginSignOn, otherConsole, takeExpiry } from "../api/sign_on";
import { Login } from "../api/types";
import { Field, useFields } from "../ui/action";
import { Failure, UserText } from "../ui/text";

function SingleSignOn({ url, failed }: { url: string; failed: (error: Error) => void }) {
  useEffect(() => {
    if (takeExpiry()) beginSignOn(url).catch(failed);
  }, [url, failed]);
  const other = otherConsole(url);
  if (other) return <p>Single sign-on is at <a href={other + location.hash}>{other}</a></p>;
  return <p><button type="button" className="primary" onClick={() => beginSignOn(url).catch(failed)}>Log in with single sign-on</button></p>;
}

interface Props {
  cluster: string;
  signOn?: Login["single_sign_on"];
  signOnError?: Error;
  done: () => void;
}

export function LoginPage({ cluster, signOn, signOnError, done }: Props) {
  const [body, bind] = useFields({ user: "", password: "" });
  const [error, setError] = useState(signOnError);
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    try {
      setToken((await send<{ token: string }>({ method: "POST", url: api(["login"]), body })).token);
      done();
    } catch (thrown) {
      setError(thrown as Error);
    }
  };
  // The node would refuse the password, but only after it has crossed the network.
  if (!window.isSecureContext) {
    return (
      <main className="login">
        <h1>A login needs TLS</h1>
        <p>Here your password would cross the network in the clear. Give the node a certificate, or reach it through a tunnel to localhost.</p>
      </main>
    );
  }
  return (
    <main>
      <form className="login" onSubmit={submit}>
        <img src="console/icon.svg" alt="" width={32} height={32} />
        <h1>Log in to Walrus</h1>
        {cluster && <p>Cluster <b><UserText text={cluster} /></b></p>}
        {signOn?.url && <SingleSignOn url={signOn.url} failed={setError} />}
        {signOn?.error && <p>No single sign-on now: {signOn.error}.</p>}
        <Field label="User"><input {...bind("user")} autoComplete="username" autoCapitalize="none" autoFocus required /></Field>
        <Field label="Password"><input {...bind("password")} type="password" autoComplete="current-password" required /></Field>
        <button className={signOn?.url ? undefined : "primary"}>Log in</button>
        <Failure error={error} />
      </form>
    </main>
  );
}
