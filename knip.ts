import type { KnipConfig } from "knip";
import { type Manifest, readJson } from "./scripts/lib/workspace.ts";

const namesIn = (folder: string, field: "dependencies" | "devDependencies") =>
  Object.keys(readJson<Manifest>(`${folder}/package.json`)[field] ?? {});

export default {
  ignoreExportsUsedInFile: { interface: true, type: true },
  // `check-dependencies.ts` checks those of the sources. Tests may use all that is installed.
  ignoreDependencies: [
    "@rollcall/.+",
    "@exodus/bytes",
    "msgpackr",
    // Tests start it as a program.
    "mocha",
    // Optional peers.
    "@aws-sdk/.+",
    "@nestjs/platform-socket.io",
    "@nestjs/websockets",
    "class-transformer",
    ...namesIn(".", "dependencies"),
    ...namesIn("docs", "devDependencies"),
    ...namesIn("integration", "devDependencies"),
  ],
  // These are complete only in the projects that tests make of them.
  ignore: [
    "integration/bench/peers/project/**",
    "integration/packaging/nestjs/**",
    "packages/create-discovery/with-backend/**",
  ],
  ignoreBinaries: ["escript", "pgrep", "ss"],
  workspaces: {
    ".": {
      entry: [
        "*.ts",
        "examples/*/src/main.ts",
        "docs/{*.ts,.vitepress/config.ts,.vitepress/theme/index.ts}",
        "integration/**/*.test.ts",
        "integration/harness/servers/{fetch,for-demo,reporter}.ts",
        "integration/packaging/global-setup.ts",
        "integration/bench/*.ts",
        "integration/tools/*/main.ts",
        "integration/tools/fuzz/{targets,toys}/*.ts",
        "integration/tools/fuzz/lib/work.ts",
        "integration/bench/*/{node,*-node}.ts",
        "integration/bench/quiet/programs/*.js",
        "integration/bench/lib/child-main.ts",
        "integration/**/programs/*.{ts,mts}",
      ],
      project: ["*.ts", "{examples/*/src,integration,docs/.vitepress}/**/*.ts", "!integration/packaging/nestjs/**"],
    },
    scripts: { entry: ["*.{ts,cjs}", "lib/*.ts"] },
    "{packages,adapters}/*": {
      entry: ["src/bin.ts", "src/**/main.ts", "test/**/*.test.ts"],
      project: ["src/**", "test/**"],
    },
  },
} satisfies KnipConfig;
