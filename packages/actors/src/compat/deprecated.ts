/** Earlier releases have exported these names, so they stay. See docs/decisions/0020-what-a-release-has-declared-stays.md. */

export {
  /** @deprecated Internal. */ Queue,
} from "@rollcall/core/internal";
export {
  /** @deprecated Internal. */ hashText,
  /** @deprecated Internal. */ lacks,
  /** @deprecated Internal. */ type ProtocolFeature,
  /** @deprecated Internal. */ supports,
} from "@rollcall/membership/internal";
export {
  /** @deprecated Internal. */ type BatchReader,
  /** @deprecated Internal. */ type BatchWriter,
  /** @deprecated Internal. */ type Delivery,
  /** @deprecated Internal. */ type ExtensionPort,
  /** @deprecated Internal. */ HAS_ROOM,
  /** @deprecated Internal. */ integer,
  /** @deprecated Internal. */ list,
  /** @deprecated Internal. */ type MethodTable,
  /** @deprecated Internal. */ methodTable,
  /** @deprecated Internal. */ type RefShape,
  /** @deprecated Internal. */ sizeOf,
  /** @deprecated Internal. */ type Target,
  /** @deprecated Internal. */ text,
  /** @deprecated Internal. */ Unreadable,
  /** @deprecated Internal. */ type VirtualActors,
} from "../kernel/index.js";
export {
  /** @deprecated Internal. */ type Activation as Resident,
  /** @deprecated Internal. */ type ClaimMessage,
  /** @deprecated Internal. */ countStates,
  /** @deprecated Internal. */ type GrantMessage,
  /** @deprecated Internal. */ type HandoverState,
  /** @deprecated Internal. */ HandoverStates,
  /** @deprecated Internal. */ type HandoverStatesContext,
  /** @deprecated Internal. */ LIMIT_RULES,
  /** @deprecated Internal. */ MovingCalls,
  /** @deprecated Internal. */ type MovingPlace,
  /** @deprecated Internal. */ MovingTarget,
  /** @deprecated Internal. */ OWNERSHIP_LIMITS,
  /** @deprecated Internal. */ Ownership,
  /** @deprecated Internal. */ OwnershipMachine,
  /** @deprecated Internal. */ type OwnershipMachineContext,
  /** @deprecated Internal. */ type OwnershipMessage,
  /** @deprecated Internal. */ type OwnershipPhase,
  /** @deprecated Internal. */ type OwnershipProtocol,
  /** @deprecated Internal. */ type Recipients,
  /** @deprecated Internal. */ type Shard as Slot,
  /** @deprecated Internal. */ type ShardGroup as SlotGroup,
  /** @deprecated Internal. */ type ShardType as SlotType,
  /** @deprecated Internal. */ STORAGE_RULES,
  /** @deprecated Internal. */ viewOf,
} from "../sharding/index.js";
export type {
  /** @deprecated Internal. */ EarlierProtocol,
} from "./raw-messages.js";
