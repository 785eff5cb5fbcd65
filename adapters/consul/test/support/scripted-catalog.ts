import type { EventEmitter } from "node:events";
import type { VirtualClock } from "@rollcall/testkit";
import type { ConsulClient } from "../../src/index.js";
import { answer, refusal } from "./scripted-client.js";

interface Request {
  readonly path: string;
  readonly params: Readonly<Record<string, string>>;
  readonly ctx: EventEmitter;
  // biome-ignore lint/suspicious/noExplicitAny: bodies have many forms
  readonly body?: any;
}
interface Registered {
  readonly Node: { readonly Node: string; readonly TaggedAddresses: object; ModifyIndex: number };
  readonly Service: { readonly ID: string } | undefined;
  readonly Checks: readonly object[];
}

/** The catalog and the sessions of Consul's servers, in virtual time and without an agent. */
export class ScriptedCatalog {
  readonly nodes = new Map<string, Registered>();
  /** Paths of all requests. */
  readonly asked: string[] = [];
  /** Called before each request; may throw the client's error, or return an answer. */
  fault: (path: string, request: Request) => unknown = () => undefined;
  readonly #clock: VirtualClock;
  readonly #sessions = new Map<string, { node: string; ttlMs: number; until: number }>();
  #index = 10;

  constructor(clock: VirtualClock) {
    this.#clock = clock;
  }

  /** A client of its own for one process. It fails after `isDead` is set. */
  client(process: { isDead?: boolean } = {}): ConsulClient {
    const request = async (given: object) => {
      if (process.isDead) throw Object.assign(new Error("refused"), { code: "ECONNREFUSED" });
      return this.#answer(given as Request);
    };
    const unused = () => Promise.reject(new Error("there is no agent"));
    return {
      health: { service: async () => answer(this.#listing(), this.#index) },
      agent: { service: { list: unused, register: unused, deregister: unused }, check: { pass: unused } },
      _get: request,
      _put: request,
    };
  }

  #listing(): Registered[] {
    this.asked.push("/health/service/{service}");
    return [...this.nodes.values()].filter(({ Service }) => Service !== undefined);
  }

  #answer(request: Request): unknown {
    const { path, params, body } = request;
    this.asked.push(path);
    const faulty = this.fault(path, request);
    if (faulty !== undefined) return faulty;
    for (const [id, { until }] of this.#sessions) if (until <= this.#clock.now()) this.#sessions.delete(id);
    return { headers: {}, body: this.#carryOut(path, params, body) };
  }

  #carryOut(path: string, { id = "", session = "" }: Request["params"], body: Request["body"]): unknown {
    switch (path) {
      case "/catalog/register":
        this.#register(body);
        return true;
      case "/catalog/deregister":
        this.#remove(body.Node);
        return true;
      case "/catalog/node-services/{id}":
        return { Services: [this.nodes.get(id)?.Service].filter(Boolean) };
      case "/session/create": {
        const created = `session-${++this.#index}`;
        const ttlMs = 2 * Number.parseFloat(body.TTL);
        this.#sessions.set(created, { node: body.Node, ttlMs, until: this.#clock.now() + ttlMs });
        return { ID: created };
      }
      case "/session/renew/{session}": {
        const found = this.#sessions.get(session);
        if (found === undefined) throw refusal(404, `Session id '${session}' not found`);
        found.until = this.#clock.now() + found.ttlMs;
        return [];
      }
      case "/session/list":
        return [...this.#sessions.keys()].map((ID) => ({ ID }));
      case "/session/info/{id}":
        return this.#sessions.has(id) ? [{ ID: id }] : [];
      case "/txn": {
        const { Node, ModifyIndex } = body[0].Node.Node;
        if (this.nodes.get(Node)?.Node.ModifyIndex !== ModifyIndex) {
          throw refusal(409, { Errors: [{ What: `failed to delete node "${Node}", index is stale` }] } as never);
        }
        this.#remove(Node);
        return { Results: [] };
      }
      default:
        throw refusal(404, "Invalid URL path");
    }
  }

  #register({ Node: name, Address, SkipNodeUpdate, TaggedAddresses = {}, Service, Checks }: Request["body"]): void {
    const existing = this.nodes.get(name);
    const isKept = SkipNodeUpdate === true && existing !== undefined;
    const Node = isKept ? existing.Node : { Node: name, Address, TaggedAddresses, ModifyIndex: ++this.#index };
    this.nodes.set(name, { Node, Service: Service ?? existing?.Service, Checks });
  }

  #remove(name: string): void {
    this.nodes.delete(name);
    for (const [id, { node }] of this.#sessions) if (node === name) this.#sessions.delete(id);
  }
}
