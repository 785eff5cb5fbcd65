import {
  type Authenticator,
  credsAuthenticator,
  nkeyAuthenticator,
  tokenAuthenticator,
  usernamePasswordAuthenticator,
} from "@nats-io/transport-node";
import { DiscoveryError } from "@rollcall/core";
import { fileError, readCredentialFile, secretText } from "@rollcall/core/adapter";
import type { NatsAuth, Secret } from "./auth.js";

/**
 * Reads the credentials and prepares them for the client.
 *
 * @throws DiscoveryError `MISCONFIGURED` if the credentials are unreadable; it never contains them
 */
export async function authenticatorOf(auth: NatsAuth, adapter: string): Promise<Authenticator> {
  // A file or function may give valid credentials the next time.
  const retryable = "credsFile" in auth || Object.values(auth).some((secret) => typeof secret === "function");
  const unusable = (what: string, cause?: Error) =>
    new DiscoveryError("MISCONFIGURED", `${adapter}: ${what}.`, { adapter, retryable, cause });
  const reveal = async (name: string, secret: Secret) => {
    const given = await Promise.try(() => (typeof secret === "function" ? secret() : secret)).catch((thrown) => {
      const cause = fileError(thrown);
      throw unusable(`the function in auth.${name} failed: ${cause.message}`, cause);
    });
    const isText = typeof given === "string" || (given as unknown) instanceof Uint8Array;
    const text = isText ? secretText(given) : "";
    if (text === "") throw unusable(`the function in auth.${name} did not return a string`);
    return text;
  };
  if ("user" in auth) return usernamePasswordAuthenticator(secretText(auth.user), await reveal("pass", auth.pass));
  if ("token" in auth) return tokenAuthenticator(await reveal("token", auth.token));
  let made: Authenticator;
  let source = "the seed in auth.nkey; it must begin with SU";
  if ("nkey" in auth) made = nkeyAuthenticator(encode((await reveal("nkey", auth.nkey)).trim()));
  else if ("creds" in auth) {
    source = "the credentials in auth.creds; they must have a JWT and a seed";
    made = credsAuthenticator(encode(tidy(await reveal("creds", auth.creds))));
  } else {
    const contents = await readCredentialFile(auth.credsFile).then(secretText, (thrown) => {
      const cause = fileError(thrown);
      throw unusable(`cannot read auth.credsFile: ${cause.message}`, cause);
    });
    source = `the credentials in ${auth.credsFile}, from auth.credsFile; the file must have a JWT and a seed`;
    made = credsAuthenticator(encode(tidy(contents)));
  }
  try {
    // The client would call this during the connection, where an error closes it without a reason.
    made("a nonce");
  } catch {
    // The cause is omitted, because it may quote the credentials.
    throw unusable(`cannot use ${source}`);
  }
  return made;
}

/** Normalises line breaks: the client requires \n, also at the end. */
function tidy(creds: string): string {
  const lines = creds.split(/\r\n?|\n/).map((line) => line.trim());
  return `${lines.filter((line) => line !== "").join("\n")}\n`;
}

function encode(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}
