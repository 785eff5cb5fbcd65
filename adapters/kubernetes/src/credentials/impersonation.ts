import type { User } from "./kubeconfig-files.js";

/**
 * The headers for a user that acts as another one; see "User impersonation" in "Authenticating".
 *
 * @param fail throws the error for an invalid field
 */
export function impersonation(user: User, fail: (what: string) => never): Record<string, string[]> {
  const headers: Record<string, string[]> = {};
  const add = (field: string, header: string, values: unknown) => {
    if (!Array.isArray(values) || values.some((value) => typeof value !== "string" || /\p{Cc}/u.test(value))) {
      fail(`${field} is invalid; as and as-uid are strings, as-groups is a list, and as-user-extra a map of lists.`);
    }
    if (values.length === 0) return;
    if (!user.as) fail(`${field} requires the field as; add it.`);
    // Node.js writes headers in Latin-1, and the server reads UTF-8.
    headers[`impersonate-${header}`] = values.map((value) => Buffer.from(value).toString("latin1"));
  };
  add("as", "user", user.as ? [user.as] : []);
  add("as-uid", "uid", user["as-uid"] ? [user["as-uid"]] : []);
  add("as-groups", "group", user["as-groups"] ?? []);
  for (const [key, values] of Object.entries(user["as-user-extra"] ?? {})) {
    add("as-user-extra", `extra-${encodeURIComponent(key).replaceAll("(", "%28").replaceAll(")", "%29")}`, values);
  }
  return headers;
}
