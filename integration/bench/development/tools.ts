/** One small application for each tool, set up as the manual recommends. */

export interface Tool {
  /** The arguments of Node.js, in the folder of the application. */
  readonly args: readonly string[];
  /** All files but the one that is saved. */
  files(hasNode: boolean): Record<string, string>;
}

/** The response of one key: the edit that its code has, and how many edits its state has seen. */
export interface Count {
  readonly edit: number;
  readonly seen: number;
}

/** The file that is saved. */
export function counterModule(edit: number, hasNode: boolean): string {
  if (!hasNode) return `export class Counter { count() { return { edit: ${edit}, seen: 1 }; } }`;
  return `import { DistributedActor } from "@rollcall/cluster/actors";
    export class Counter extends DistributedActor.with("count") {
      count() {
        const edits = new Set(this.context.storage.get<number[]>("edits")).add(${edit});
        this.context.storage.set("edits", [...edits]);
        return { edit: ${edit}, seen: edits.size };
      }
    }`;
}

const MANIFEST = { "package.json": '{ "type": "module" }' };
const IMPORTS = `import { ClusterSystem } from "@rollcall/cluster";
  import { gracefulShutdown } from "@rollcall/cluster/shutdown";
  import { entities } from "@rollcall/entities";
  import { sqliteBackend } from "@rollcall/sqlite";`;
const CONFIGURE = `(settings) => {
  settings.backend = sqliteBackend({ path: "shop.db" });
  settings.development = true;
}`;
const START = `const system = await ClusterSystem.start("shop", ${CONFIGURE});
  gracefulShutdown(system);
  const counters = entities(system).host("counter", { actor: Counter, store: true });`;
const PLAIN = "const counters = { get: (_: string) => new Counter() };";
const COUNT = "Promise.all(Array.from({ length: 20 }, (_, key) => counters.get(String(key)).count()))";

const application = (hasNode: boolean) => `import { Counter } from "./counter.ts";
  ${hasNode ? IMPORTS + START : PLAIN}
  export const count = () => ${COUNT};`;

const server = (setup: string) => `import { createServer } from "node:http";
  ${setup}
  createServer(async (_, response) => response.end(JSON.stringify(await count().catch(String))))
    .listen(process.env.PORT, "127.0.0.1");`;

const restarted = (hasNode: boolean) => ({
  ...MANIFEST,
  "src/app.ts": application(hasNode),
  "src/main.ts": server('import { count } from "./app.ts";'),
});

const vite = (hasNode: boolean) => ({
  ...restarted(hasNode),
  "src/main.ts": server(`import { createServer as createVite } from "vite";
    const vite = await createVite({ appType: "custom", server: { middlewareMode: true, ws: false } });
    const count = async () => (await vite.ssrLoadModule("/src/app.ts")).count();`),
});

const NEST_WITH_NODE = `import { enableGracefulShutdown, RollcallModule } from "@rollcall/nestjs";
  import { InjectEntities, provideEntities } from "@rollcall/nestjs/entities";
  import { sqliteBackend } from "@rollcall/sqlite";
  @Controller() class Counts {
    constructor(@InjectEntities("counter") readonly counters: { get(key: string): Counter }) {}
    @Get() count() { const { counters } = this; return ${COUNT}; }
  }
  @Module({
    imports: [RollcallModule.forRoot({ configure: ${CONFIGURE} })],
    controllers: [Counts],
    providers: provideEntities("counter", { actor: Counter, store: true }),
  }) class App {}
  const app = await enableGracefulShutdown(NestFactory.create(App));`;
const PLAIN_NEST = `${PLAIN}
  @Controller() class Counts { @Get() count() { return ${COUNT}; } }
  @Module({ controllers: [Counts] }) class App {}
  const app = await NestFactory.create(App);`;

const nest = (hasNode: boolean) => ({
  ...MANIFEST,
  "tsconfig.json": `{ "include": ["src"], "compilerOptions": {
    "module": "nodenext", "target": "es2023", "outDir": "dist", "rootDir": "src", "types": ["node"], "strict": true,
    "skipLibCheck": true, "experimentalDecorators": true, "emitDecoratorMetadata": true } }`,
  "src/main.ts": `import { Controller, Get, Module } from "@nestjs/common";
    import { NestFactory } from "@nestjs/core";
    import { Counter } from "./counter.js";
    ${hasNode ? NEST_WITH_NODE : PLAIN_NEST}
    await app.listen(Number(process.env.PORT), "127.0.0.1");`,
});

const NEXT_WITH_NODE = `${IMPORTS}
  async function start() { ${START} return counters; }
  let started;
  globalThis.rollcall = () => (started ??= start());
  export const cluster = () => globalThis.rollcall();`;

const next = (hasNode: boolean) => ({
  ...MANIFEST,
  "next.config.mjs": "export default { experimental: { agentUpgrade: false } };",
  "src/cluster.ts": `import { Counter } from "./counter";
    ${hasNode ? NEXT_WITH_NODE : `${PLAIN} export const cluster = () => counters;`}`,
  "src/instrumentation.ts": `export async function register() {
    if (process.env.NEXT_RUNTIME === "nodejs") await (await import("./cluster")).cluster();
  }`,
  "src/app/route.ts": `import { cluster } from "../cluster";
    export async function GET() { const counters = await cluster(); return Response.json(await ${COUNT}); }`,
});

export const TOOLS: Readonly<Record<string, Tool>> = {
  node: { args: ["--watch", "src/main.ts"], files: restarted },
  tsx: { args: ["../node_modules/.bin/tsx", "watch", "src/main.ts"], files: restarted },
  nodemon: { args: ["../node_modules/.bin/nodemon", "--ext", "ts", "--exec", "node", "src/main.ts"], files: restarted },
  vite: { args: ["src/main.ts"], files: vite },
  nest: { args: ["../node_modules/.bin/nest", "start", "--watch"], files: nest },
  next: { args: ["../node_modules/.bin/next", "dev", "--hostname", "127.0.0.1"], files: next },
};
