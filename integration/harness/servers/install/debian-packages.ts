import { existsSync } from "node:fs";
import { mkdir, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { run, which } from "../run.ts";
import { cached, serverCache } from "./cache.ts";

const KEYS = "/usr/share/keyrings/debian-archive-keyring.gpg";

/**
 * Unpacks Debian packages into a folder of the cache, without root and without an installation. Later calls with the
 * same name reuse the folder.
 *
 * @param name of the folder
 * @param packages to fetch, including dependencies that the machine may lack
 * @param suites of Debian to fetch from, such as `bookworm-backports`. Default: the sources of the machine
 * @returns the folder, with programs in `usr/sbin` and so on
 * @throws Error if a package is not available, with the reason
 */
export async function unpackedPackages(
  name: string,
  packages: readonly string[],
  cache = serverCache(),
  suites: readonly string[] = [],
): Promise<string> {
  const unpack = async (root: string, work: string) => {
    for (const tool of ["apt-get", "dpkg"]) {
      if (which(tool) === undefined)
        throw new Error(`${name} is not installed, and without ${tool} it cannot be fetched`);
    }
    await download(packages, work, suites);
    for (const file of await readdir(work)) {
      if (file.endsWith(".deb")) await run(["dpkg", "-x", join(work, file), root]);
    }
  };
  return cached(name, unpack, cache);
}

/** The library folders of an unpacked root, for `LD_LIBRARY_PATH`. */
export async function libraryPath(root: string): Promise<string> {
  const usual = ["lib", "usr/lib"].map((folder) => join(root, folder)).filter(existsSync);
  const nested = await Promise.all(
    usual.map(async (folder) => {
      const entries = await readdir(folder, { withFileTypes: true });
      return entries.filter((entry) => entry.name.endsWith("-linux-gnu")).map((entry) => join(folder, entry.name));
    }),
  );
  return [...nested.flat(), ...usual].join(":");
}

async function download(packages: readonly string[], folder: string, suites: readonly string[]): Promise<void> {
  try {
    if (suites.length === 0) return void (await run(["apt-get", "download", ...packages], { cwd: folder }));
  } catch {
    // Fresh machines and containers have no package lists.
  }
  // Fetch the lists into a temporary folder.
  const own = ["-o", `Dir::State::Lists=${folder}/lists`, "-o", `Dir::Cache=${folder}/cache`];
  if (suites.length > 0) {
    const sources = join(folder, "sources.list");
    const mirror = await debianMirror();
    await writeFile(sources, suites.map((suite) => `deb [signed-by=${KEYS}] ${mirror} ${suite} main\n`).join(""));
    own.push("-o", `Dir::Etc::SourceList=${sources}`, "-o", "Dir::Etc::SourceParts=-");
  }
  await mkdir(join(folder, "lists/partial"), { recursive: true });
  const options = [...own, "-o", "Debug::NoLocking=1"];
  await run(["apt-get", ...options, "update"], { cwd: folder });
  await run(["apt-get", ...options, "download", ...packages], { cwd: folder });
}

/** The mirror from which the machine gets its own packages. Other suites of Debian are there, too. */
async function debianMirror(): Promise<string> {
  const sites = await run(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Created-By: Packages"]);
  const mirror = sites.split("\n").find((site) => /\/debian\/?$/.test(site));
  if (mirror === undefined) throw new Error("apt-get has no source of Debian's packages");
  return mirror;
}
