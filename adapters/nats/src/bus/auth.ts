import { looksSecret, secretText } from "@rollcall/core/adapter";

/** A secret, or a function that returns the current one before each connection. A line break at its end is ignored. */
export type Secret = string | (() => string | PromiseLike<string>);

/** Credentials for the server. Messages and errors never contain the secrets. */
export type NatsAuth =
  | { readonly user: string; readonly pass: Secret }
  | { readonly token: Secret }
  /** Seed of a user nkey, `SU…`. */
  | { readonly nkey: Secret }
  /** Content of a credentials file: a JWT with its seed. */
  | { readonly creds: Secret }
  /** Path of a credentials file. It is read before each connection, so that it can be rotated. */
  | { readonly credsFile: string };

const SHAPES: readonly string[] = ["pass,user", "token", "nkey", "creds", "credsFile"];

export function isAuth(value: unknown): value is NatsAuth {
  const entries = Object.entries(Object(value));
  const shape = entries.map(([key]) => key).sort();
  const usable = (secret: unknown) =>
    typeof secret === "function" || (typeof secret === "string" && secretText(secret) !== "");
  return SHAPES.includes(shape.join()) && entries.every(([, secret]) => usable(secret));
}

/** Names the credentials for a message, such as `the token of the option auth`. */
export function describeAuth(auth: NatsAuth | undefined): string {
  if (auth === undefined) return "a connection without the option auth";
  if ("user" in auth) {
    const user = looksSecret(auth.user) ? "the user" : `user ${JSON.stringify(auth.user)}`;
    return `${user} with the password of the option auth`;
  }
  return `the ${Object.keys(auth)[0]} of the option auth`;
}
