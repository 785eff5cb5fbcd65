/** Earlier releases have exported these names, so they stay. See docs/decisions/0020-what-a-release-has-declared-stays.md. */
import { KeptLease } from "./internal.js";

export {
  /** @deprecated Internal. */ Queue,
  /** @deprecated Internal. */ TurnScheduler,
  /** @deprecated Internal. */ type Work,
} from "@rollcall/core/internal";
export {
  /** @deprecated Internal. */ checkSecret,
  /** @deprecated Internal. */ combine,
  /** @deprecated Internal. */ type DecidingLease,
  /** @deprecated Internal. */ type Digest,
  /** @deprecated Internal. */ digestKey,
  /** @deprecated Internal. */ EMPTY_DIGEST,
  /** @deprecated Internal. */ encodeHandshake,
  /** @deprecated Internal. */ FramePool,
  /** @deprecated Internal. */ guardedAcquire,
  /** @deprecated Internal. */ guardedLogger,
  /** @deprecated Internal. */ guardedRelease,
  /** @deprecated Internal. */ hashText,
  /** @deprecated Internal. */ isAttribute,
  /** @deprecated Internal. */ isLiving,
  /** @deprecated Internal. */ isLoopback,
  /** @deprecated Internal. */ isMetadata,
  /** @deprecated Internal. */ isProgramVersion,
  /** @deprecated Internal. */ isSystemName,
  /** @deprecated Internal. */ isUniqueNode,
  /** @deprecated Internal. */ KeptLease,
  /** @deprecated Internal. */ lacks,
  /** @deprecated Internal. */ limitWait,
  /** @deprecated Internal. */ loadSecretAuthentication,
  /** @deprecated Internal. */ loadTls,
  /** @deprecated Internal. */ MAX_METADATA_BYTES,
  /** @deprecated Internal. */ MAX_ROLES,
  /** @deprecated Internal. */ NameResolver,
  /** @deprecated Internal. */ nodeSituation,
  /** @deprecated Internal. */ PeerCycle,
  /** @deprecated Internal. */ type ProtocolFeature,
  /** @deprecated Internal. */ Reminders,
  /** @deprecated Internal. */ readSecrets,
  /** @deprecated Internal. */ receivedFrames,
  /** @deprecated Internal. */ refuseExposure,
  /** @deprecated Internal. */ reject,
  /** @deprecated Internal. */ requireArgument,
  /** @deprecated Internal. */ sameDigest,
  /** @deprecated Internal. */ statusRank,
  /** @deprecated Internal. */ supports,
  /** @deprecated Internal. */ Trickle,
  /** @deprecated Internal. */ Waits,
} from "./internal.js";

/** @deprecated Internal. */
export const loadKeptLease = async () => ({ KeptLease });
