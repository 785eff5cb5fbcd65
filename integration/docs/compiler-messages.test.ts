import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { checkExamples } from "../../scripts/lib/example-check.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";

const HEAD = `import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
declare const system: ClusterSystem;
declare const db: { query(): void };
declare const brand: unique symbol;`;

/** What the compiler says about a program. */
function compile(code: string): string {
  const folder = join(REPOSITORY, ".cache/compiler-messages");
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "draft.md"), `\`\`\`ts\n${HEAD}\n${code}\n\`\`\`\n`);
  return checkExamples(folder, ["draft.md"], join(folder, "work")).problems.join("\n");
}

const taking = (type: string) =>
  `entities(system).host("cart", class extends DistributedActor.with("add") { add(_id: ${type}): void {} });`;

it("a method may take branded values, but no symbol", () => {
  const branded = [
    "string & { readonly __brand: unique symbol }",
    "number & { readonly __tag: typeof brand }",
    "{ id: bigint & { readonly __tag: typeof brand } }[]",
    "{ cents: number; readonly [brand]: typeof brand }",
  ];
  expect(compile(branded.map(taking).join("\n"))).toBe("");
  expect(compile(taking("{ id: symbol }"))).toContain("cannot be sent to another node");
});

it("the compiler says where to name a method that is not distributed", () => {
  const refs = [
    'entities(system).host("cart", Cart).get("ada")',
    'system.singleton.proxy("cart", Cart)',
    "system.spawn(Cart)",
  ];
  const messages = compile(`class Cart extends DistributedActor.with("add") { add(): void {} total(): void {} }
    ${refs.map((ref) => `${ref}.total();`).join("\n")}`);
  expect(messages.match(/'total' does not exist.*name it in DistributedActor\.with/g)).toHaveLength(refs.length);
});

it("the compiler says how the constructor of an entity gets a dependency", () => {
  const messages = compile(`class Cart extends DistributedActor.with("add") {
      constructor(_db: typeof db) { super(); }
      add(): void {}
    }
    entities(system).host("cart", { actor: Cart, store: true }, db);`);
  expect(messages).toContain("the key comes first: constructor(key: string, db: Db)");
  expect(messages).not.toContain("not a public method");
});

it("a double or a wrapper of proxy that was written for concrete classes compiles", () => {
  const messages = compile(`import type { ActorClass, Singletons } from "@rollcall/cluster/actors";
    import { type Entities, type Workers, workers } from "@rollcall/entities";
    const ofEntities: Pick<Entities, "proxy"> = { proxy: (type, actor) => entities(system).proxy(type, actor) };
    const ofWorkers: Pick<Workers, "proxy"> = { proxy: (type, actor) => workers(system).proxy(type, actor) };
    const ofSingletons: Pick<Singletons, "proxy"> = { proxy: (name, actor) => system.singleton.proxy(name, actor) };
    const concrete = (actor: Parameters<Singletons["proxy"]>[1]): ActorClass => actor;`);
  expect(messages).toBe("");
});
