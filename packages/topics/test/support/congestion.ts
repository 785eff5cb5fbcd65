import { ActorError, type ActorSystem } from "@rollcall/cluster/extension";
import { actorsOf } from "@rollcall/cluster/internal";

/** Lets the extensions of a node find no room, as if too much waited for each other node. @returns ends that */
export function congest(system: ActorSystem): () => void {
  const services = actorsOf(system);
  Reflect.set(services, "post", () => {
    throw new ActorError("CONGESTED", "There is no room.");
  });
  return () => void Reflect.deleteProperty(services, "post");
}
