/** Three systems with default loggers but for the last: one stays alone, and two run a job that throws. */
import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import { schedule } from "@rollcall/schedule";

await ClusterSystem.start("alone", (settings) => {
  settings.node.port = 0;
});
for (const name of ["printing", "turned off"]) {
  const system = await ClusterSystem.start("jobs", (settings) => {
    settings.node.port = 0;
    settings.leadership.minimumMembers = 1;
    if (name === "turned off") settings.logger = quietLogger;
  });
  schedule(system, name.replace(" ", "-"), "* * * * * *", () => {
    throw new Error(`${name}:\nno paper`);
  });
}
