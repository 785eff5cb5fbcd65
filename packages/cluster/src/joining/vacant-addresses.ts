import type { JoinExplanation } from "@rollcall/join/scheduler";
import { familyOf, hostOf } from "./join-facts.js";

type Endpoints = JoinExplanation["endpoints"];

/** How long a listed address can be without a member before the node warns, in milliseconds. A restart takes less. */
const PATIENCE_MS = 60_000;

interface Vacancy {
  readonly since: number;
  isWarned: boolean;
}

/** The listed addresses that have no member. An address is forgotten when it gets a member, or leaves the listing. */
export class VacantAddresses {
  #vacant = new Map<string, Vacancy>();

  /** Whether a warning may still become due. */
  get hasUnwarned(): boolean {
    return [...this.#vacant.values()].some(({ isWarned }) => !isWarned);
  }

  update(join: JoinExplanation, now: number): void {
    const vacancyOf = (endpoint: string) => this.#vacant.get(endpoint) ?? { since: now, isWarned: false };
    this.#vacant = new Map(vacantIn(join).map(({ endpoint }) => [endpoint, vacancyOf(endpoint)]));
  }

  /** The addresses that have had no member for a minute. */
  overdue(join: JoinExplanation, now: number): Endpoints {
    return vacantIn(join).filter(({ endpoint }) => now >= (this.#vacant.get(endpoint)?.since ?? now) + PATIENCE_MS);
  }

  areWarned(endpoints: Endpoints): boolean {
    return endpoints.every(({ endpoint }) => this.#vacant.get(endpoint)?.isWarned);
  }

  markWarned(endpoints: Endpoints): void {
    for (const { endpoint } of endpoints) {
      const vacancy = this.#vacant.get(endpoint);
      if (vacancy !== undefined) vacancy.isWarned = true;
    }
  }
}

const hasMember = ({ state }: Endpoints[number]) => state === "self" || state === "joined";

/**
 * A DNS name with A and AAAA records lists each node twice, and a node listens on only one of its addresses. So a node
 * with peers leaves out a family in which no address has a member. If that family has more addresses than the other,
 * some of them belong to further machines.
 */
function vacantIn({ endpoints, members }: JoinExplanation): Endpoints {
  const listed = endpoints.filter((each) => each.listed);
  const families = Map.groupBy(listed, ({ endpoint }) => familyOf(hostOf(endpoint)));
  const countOf = (family: 4 | 6) => families.get(family)?.length ?? 0;
  return [...families].flatMap(([family, addresses]) => {
    const mayBeTwins = family !== undefined && addresses.length <= countOf(family === 4 ? 6 : 4);
    return mayBeTwins && members > 1 && !addresses.some(hasMember) ? [] : addresses.filter((each) => !hasMember(each));
  });
}
