import { cpSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Manifest, REPOSITORY, readJson, workspacePackages } from "../../../scripts/lib/workspace.ts";
import { run } from "../../harness/servers/run.ts";

const PACKAGES = [
  ...["@nestjs/cli@12", "@nestjs/common@12", "@nestjs/core@12", "@nestjs/platform-express@12", "rxjs@7"],
  ...["next@16", "react@19", "react-dom@19", "@types/react@19"],
  ...["nodemon@3", "tsx@4", "vite@8", "typescript@5", "@types/node@26"],
  ...["reflect-metadata@0.2", "tsyringe@4"],
];

/** Installs the tools, and copies the built packages. Bundlers and watchers would treat linked packages as sources. */
export async function install(project: string): Promise<void> {
  mkdirSync(project, { recursive: true });
  // Without a manifest here, npm would look for one in the parent folders.
  if (!existsSync(join(project, "package.json"))) writeFileSync(join(project, "package.json"), "{}");
  await run(["npm", "install", "--prefer-offline", "--ignore-scripts", "--no-audit", ...PACKAGES], { cwd: project });
  for (const { folder } of workspacePackages()) {
    const { name } = readJson<Manifest>(`${folder}/package.json`);
    for (const part of ["package.json", "dist"])
      cpSync(join(REPOSITORY, folder, part), join(project, "node_modules", name, part), { recursive: true });
  }
}
