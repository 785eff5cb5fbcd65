import type { ActorHost } from "@rollcall/actors/host/internal";
import type { JoinScheduler } from "@rollcall/join/scheduler";
import type { ClusterShell, FatalLossWatch, nodeSituation, UniqueNode } from "@rollcall/membership/internal";
import type { Protection } from "../access/protection.js";
import type { AddressWatch } from "../address/address-watch.js";
import type { SelfAnnouncement } from "../address/self-announcement.js";
import type { SharedAddress } from "../address/shared-address.js";
import type { SharedService } from "../address/shared-service.js";
import type { UsedBackend } from "../backend/use-backend.js";
import type { NodeLeases } from "../lease/node-leases.js";
import type { ClusterSettings } from "../settings.js";
import type { ClusterEvents } from "./cluster-events.js";
import type { LostMembers } from "./lost-members.js";

/** What a `RunningNode` has put together. */
export interface NodeParts {
  readonly self: UniqueNode;
  readonly settings: ClusterSettings;
  readonly actors: ActorHost;
  readonly shell: ClusterShell;
  readonly events: ClusterEvents;
  readonly losses: LostMembers;
  readonly scheduler: JoinScheduler;
  readonly announcement: SelfAnnouncement;
  readonly sharedAddress: SharedAddress;
  readonly sharedService: SharedService;
  readonly addressWatch: AddressWatch | undefined;
  readonly leases: NodeLeases | undefined;
  readonly backend: UsedBackend | undefined;
  readonly protection: Protection;
  readonly fatalLoss: FatalLossWatch;
  readonly stopping: { readonly isEndHandled: boolean; readonly isDevelopment?: boolean };
  readonly situation: ReturnType<typeof nodeSituation>;
}
