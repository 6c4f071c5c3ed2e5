// provider.js PORT FOLDER CONSOLE_URL SECONDS: a certified OpenID provider on 127.0.0.1, whose tokens last SECONDS seconds.
// Each start makes a new key, and publishes it beside the earlier ones in FOLDER.
import { generateKeyPairSync } from "node:crypto";
import fs from "node:fs";
import https from "node:https";
import Provider from "oidc-provider";

const [port, folder, consoleUrl, seconds] = process.argv.slice(2);
const file = `${folder}/provider-keys.json`;
const fresh = generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" });
const keys = [fresh, ...(fs.existsSync(file) ? JSON.parse(fs.readFileSync(file)) : [])];
fs.writeFileSync(file, JSON.stringify(keys));

const provider = new Provider(`https://127.0.0.1:${port}`, {
  jwks: { keys },
  cookies: { keys: ["for tests"] },
  clients: [
    { client_id: "shop", client_secret: "secret", grant_types: ["client_credentials"], response_types: [], redirect_uris: [] },
    { client_id: "walrus-console", client_secret: "a+b/c: d%", redirect_uris: [consoleUrl] },
  ],
  claims: { profile: ["groups"], email: ["email"] },
  conformIdTokenClaims: false,
  findAccount: (_, name) => ({ accountId: name, claims: () => ({ sub: name, groups: ["staff"] }) }),
  extraTokenClaims: () => ({ groups: ["services"] }),
  ttl: { ClientCredentials: Number(seconds), IdToken: Number(seconds) },
  features: {
    clientCredentials: { enabled: true },
    resourceIndicators: {
      defaultResource: (_, client) => (client.clientId === "shop" ? "urn:walrus" : undefined),
      getResourceServerInfo: () => ({ scope: "", audience: "walrus", accessTokenFormat: "jwt" }),
    },
  },
});
const tls = { key: fs.readFileSync(`${folder}/node.key`), cert: fs.readFileSync(`${folder}/node.crt`) };
https.createServer(tls, provider.callback()).listen(Number(port), "127.0.0.1", () => console.log("listening"));
