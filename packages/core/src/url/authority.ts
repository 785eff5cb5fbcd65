import type { AdapterUrl } from "./adapter-description.js";
import { decode, invalidUrl, listOf } from "./url-text.js";

/** `user:password` without a server, or a parameter in the place of a server. */
const NO_SERVER = /^[^:[]*:(?!\d{0,5}$)[^:]*$|[=&;#]/;
/** A login, a server and a comma, with a further login behind them. A password can contain `@` and `,`, too. */
const SECOND_LOGIN = /^[^:]*,|@[^@,]*[.:][^@,]*,|@[^@]*,[^@]*:/;

/** Reads the login and the servers. As in `NATS_URL`, each server may repeat the login. */
export function readAuthority(authority: string): Pick<AdapterUrl, "servers" | "user"> {
  const first = authority.slice(0, authority.indexOf("@") + 1);
  const text = authority.replaceAll(`,${first}`, ",");
  const at = text.lastIndexOf("@");
  const login = text.slice(0, Math.max(0, at));
  if (SECOND_LOGIN.test(login)) throw differentLogins();
  const servers = checkServers(listOf(text.slice(at + 1)));
  if (login === "") return { servers };
  const [name = "", password] = login.split(/:(.*)/s);
  return { servers, user: { name: decode(name), ...(password !== undefined && { password: decode(password) }) } };
}

/** Turns `//a,nats://b` into `//a,b`. */
export function withoutRepeatedScheme(text: string, scheme: string): string {
  const [first = "", ...others] = text.split(new RegExp(`, *${RegExp.escape(scheme)}://`, "i"));
  if (others.length === 0) return text;
  const loginOf = (entry: string) => /^(?:\/\/)?([^/]*@)/.exec(entry)?.[1] ?? "";
  if (others.some((entry) => !["", loginOf(first)].includes(loginOf(entry)))) throw differentLogins();
  const entries = [first, ...others.map((entry) => entry.slice(loginOf(entry).length))];
  if (entries.slice(0, -1).some((entry) => /[^/]\/./.test(entry))) throw pathBetweenServers();
  return entries.map((entry) => entry.replace(/\/$/, "")).join(",");
}

/** Refuses entries that may be secrets, before an adapter quotes them or sends them to a resolver. */
export function checkServers(servers: string[]): string[] {
  const wrong = servers.findIndex((server) => NO_SERVER.test(server));
  if (wrong < 0) return servers;
  throw invalidUrl(
    `server ${wrong + 1} of the URL is not a host with a port from 1 to 65535. ` +
      "Write a login as user:password@host, and options as ?option=value",
  );
}

export function pathBetweenServers(): Error {
  return invalidUrl("the URL has a path between its servers; write the path once, after the last server");
}

function differentLogins(): Error {
  return invalidUrl(
    "the servers of the URL have different logins; write one login, before the first server. " +
      "In a password or token, write %2C for a comma and %40 for @",
  );
}
