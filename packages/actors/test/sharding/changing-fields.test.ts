import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { transformSync } from "esbuild";
import { afterAll, describe, expect, it, vi } from "vitest";

const warn = vi.fn();
const world = new SimulatedCluster({
  backend: true,
  configure: (settings) => {
    settings.logger = { ...settings.logger, warn };
  },
});
const system = await world.start();
afterAll(() => world[Symbol.asyncDispose]());

class Base extends DistributedActor.with("add", { queries: ["count"] }) {
  add(): void {
    this.context.storage.set("count", 1);
  }

  count(): void {}
}

const COMPILERS = {
  "as it is": (source: string) => source,
  minified: (source: string) => transformSync(source, { minifySyntax: true, minifyWhitespace: true }).code,
  "compiled for ES2021": (source: string) => transformSync(source, { target: "es2021" }).code,
};
let types = 0;

/** Hosts a chain of classes with these bodies, the base first. @returns the message of the refusal */
function refusalOf(bodies: readonly string[], compile = COMPILERS["as it is"], store = true): string | undefined {
  const source = bodies.map((body, at) => `class C${at + 1} extends C${at} { ${body} }`).join("\n");
  const actor = new Function("C0", `${compile(source)}; return C${bodies.length};`)(Base);
  try {
    entities(system).host(`type-${++types}`, { actor, store });
    return undefined;
  } catch (error) {
    expect(error).toMatchObject({ code: "INVALID_ACTOR" });
    return (error as Error).message;
  }
}

describe.for(Object.entries(COMPILERS))("a stored class without onWritesUndone, %s,", ([, compile]) => {
  it.for([
    ["assigns a field", "n = 0; add() { this.n = 1; }"],
    ["counts in a private field", "#n = 0; add() { return ++this.#n; }"],
    ["fills a field in onStart", "onStart() { this.n ??= 1; }"],
    ["assigns by destructuring", "add(from) { ({ a: this.a = 0 } = from); }"],
    ["assigns in a listener of its constructor", "constructor() { super(); on(() => { this.n = 1; }); }"],
    ["assigns in an arrow member", "bump = () => this.n++;"],
    ["assigns through an alias of this", "add() { const self = this; on(function () { self.n = 1; }); }"],
    ["assigns a computed name", "add(name) { this[name] = 1; }"],
    ["uses Object.assign", "add(patch) { Object.assign(this, patch); }"],
    ["changes its own Map", "#rows = new Map(); add(key) { return this.#rows?.set(key, 1); }"],
    [
      "changes an array of its constructor",
      "constructor() { super(); this.items = []; } add() { this.items.push(1); }",
    ],
    ["changes a part of what a call has made", "state = defaults(); add() { delete this.state.a.b; }"],
    ["changes an object through a variable", "#state = { n: 0 }; add() { const state = this.#state; state.n++; }"],
    ["changes a field that it takes out of this", "items = new Set(); add() { const { items } = this; items.add(1); }"],
    ["lets a library change its object", "#doc = new Doc(); add(update) { apply(this.#doc, update); }"],
    [
      "changes and reads its object",
      "order = new Order(); add(e) { if (e) this.order.apply(e); return this.order.total; }",
    ],
  ])("is refused if it %s", ([, body]) => {
    expect(refusalOf([body as string], compile)).toContain("onWritesUndone");
  });

  it.for([
    [
      "a logger",
      "log = new Logger(); add(n) { if (n) this.log.warn(n); return send().catch((e) => this.log.error(e)); }",
    ],
    [
      "an injected client",
      "constructor(_, redis) { super(); this.redis = redis; } add() { this.redis.set(1); return this.redis.size; }",
    ],
    ["a client that it awaits", "#redis = connect(); async add() { await this.#redis.set(1); }"],
    [
      "constants",
      "#kinds = new Set([1]); prices = { a: 1 }; add() { return this.#kinds.has(1) && Object.keys(this.prices); }",
    ],
    ["options for a function", "#options = {}; add(url) { fetch(url, this.#options); }"],
    ["a setter", "set total(n) { this.context.storage.set('n', n); } add() { this.total = 1; }"],
    ["a list of the storage", "#lines; onStart() { this.#lines = this.context.storage.list('lines'); }"],
    ["only another this", "static made() { this.n++; } add() { return { bump() { this.n++; } }; }"],
    ["a date that it adds to", "#start = today(); add(days) { return this.#start.add({ days }); }"],
    [
      "a sorted copy of a constant",
      "#rows = [2, 1]; add() { let rows = this.#rows; rows = rows.slice(); rows.sort(); }",
    ],
    ["only words", "add() { /* this.n = 1 */ return 'this.n++'; }"],
    ["the hook as a field", "onWritesUndone = () => {}; add() { this.n = 1; }"],
  ])("is hosted if it has %s", ([, body]) => {
    expect(refusalOf([body as string], compile)).toBeUndefined();
  });
});

describe("the refusal of a changing field", () => {
  it("names the class, the field, the method and the line to write", () => {
    expect(refusalOf(["#cents; pay() { this.#cents = 1; }", ""])).toMatch(
      /C1 changes its field #cents in pay\..*"protected override onWritesUndone\(\): void \{\}" to C1/,
    );
  });

  it("ends with a hook in the class or in a subclass, and without a store", () => {
    const body = "add() { this.n = 1; }";
    expect(refusalOf([`${body} onWritesUndone() {}`])).toBeUndefined();
    expect(refusalOf([body, "onWritesUndone() {}"])).toBeUndefined();
    expect(refusalOf([body], undefined, false)).toBeUndefined();
  });

  it("does not end with the hook of a base, unless that base has the field", () => {
    const base = "#own; onWritesUndone() { this.n = this.#own = 0; }";
    expect(refusalOf([base, "add() { this.n++; }"])).toBeUndefined();
    expect(refusalOf([base, "add() { this.other++; }"])).toContain("super.onWritesUndone()");
    expect(refusalOf([base, "#own; add() { this.#own++; }"])).toContain("#own");
  });

  it("spares a class that never uses its storage", () => {
    class Runs extends DistributedActor.with("run") {
      #runs = 0;
      run(): number {
        return ++this.#runs;
      }
    }
    expect(() => entities(system).host("runs", { actor: Runs, store: true })).not.toThrow();
  });

  it.for([
    ["proxy", new Proxy(class Opaque extends Base {}, {})],
    [
      "function",
      Object.setPrototypeOf(
        Object.assign(function Opaque() {}, { prototype: Object.create(Base.prototype) }),
        Base,
      ),
    ],
  ])("is replaced by a warning if the class is a %s, whose source cannot be read", ([name, actor]) => {
    warn.mockClear();
    entities(system).host(name, { actor, store: true });
    expect(warn).toHaveBeenCalledWith(
      expect.objectContaining({ class: "Opaque" }),
      expect.stringContaining("not checked"),
    );
  });
});

describe("a query", () => {
  const hook = "onWritesUndone() { this.reset(); } reset() { this.cache = undefined; }";
  const fills =
    "get cached() { return (this.cache ??= this.context.storage.get('n')); } count() { return this.cached; }";
  const awaits = "async add() { await 1; }";

  it("that fills a copy is refused in a class that awaits", () => {
    expect(refusalOf([hook, fills + awaits])).toContain("query count fills the field cache");
  });

  it.for([
    ["in a class that never awaits", fills],
    ["in a class that awaits only in its start hook", `${fills} async onStart() { await 1; }`],
    ["that counts its calls", `count() { this.hits++; return this.context.storage.get('n'); } ${awaits}`],
    ["that only reads the copy", `count() { return this.cache ?? this.context.storage.get('n'); } ${awaits}`],
  ])("%s is hosted", ([, body]) => {
    expect(refusalOf([hook + body])).toBeUndefined();
  });
});
