import type { Question } from "../wire/message.js";
import { nameKey } from "../wire/names.js";
import { type AskOptions, ask } from "./ask.js";
import { QueryError } from "./failures.js";
import type { Answer } from "./reply.js";

/** The usual limit of resolvers. */
const MAX_ALIASES = 8;

export type Resolve = (question: Question) => Promise<Answer>;

/**
 * Queries the servers and follows aliases that they did not follow.
 *
 * @throws QueryError, or the signal's reason
 */
export async function resolve(question: Question, options: AskOptions): Promise<Answer> {
  const seen = new Set<string>();
  const forAlias = { ...options, origin: `an alias of ${question.name}` };
  let name = question.name;
  let ttl = Number.POSITIVE_INFINITY;
  for (;;) {
    if (seen.has(nameKey(name)) || seen.size > MAX_ALIASES) {
      const chain = [...seen].join(", ");
      const what = `the aliases of ${question.name} form a loop or are more than ${MAX_ALIASES} (${chain})`;
      throw new QueryError("INVALID_RESPONSE", `${what}; correct the zone's CNAME records`);
    }
    seen.add(nameKey(name));
    const answer = await ask({ ...question, name }, name === question.name ? options : forAlias);
    ttl = Math.min(ttl, answer.ttl ?? ttl);
    const endsSearch = answer.endsSearch || name !== question.name;
    if (answer.alias === undefined) return { ...answer, endsSearch, ...(Number.isFinite(ttl) && { ttl }) };
    name = answer.alias;
  }
}
