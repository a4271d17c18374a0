import type { Client } from '../../../api/client/client.ts'
import type { EventSink } from '../../../api/client/event/event-sink.ts'
import type { Credential } from '../../../api/object/user.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { SiteLogs } from '../../framework/state/site-logs.ts'
import type { Informers } from './informers.ts'

/** When this leader last heard from each node over the mesh (`clock.monotonicMs()`), by node name. */
export type HeardNodes = Pick<ReadonlyMap<string, number>, 'get'>

/** The dependencies of every controller. */
export interface ControlContext {
  /** Its writes carry the leader's term. */
  client: Client
  informers: Informers
  events: EventSink
  clock: Clock
  log: Logger
  /** [0, 1). */
  random: () => number
  heard: () => HeardNodes
  /** Whether this edge node has just failed a full peer's probe, and no other peer hears it. */
  hasFailedProbe?: (node: string) => boolean
  /** Present on the branch of a cut-off site, where only the Deployments of autonomous namespaces are managed. */
  branch?: { site: string }
  /** Absent: no site has a log. */
  siteLogs?: SiteLogs
  /** Without address pools, LoadBalancer Services that have no class are left to another controller. */
  omitsNodeLoadBalancer?: boolean
  /** HelmCharts are left to another controller. */
  omitsHelmController?: boolean
  /** The registry logins that this node's credential providers have for an image or chart. Absent: it has no providers. */
  providedCredentials?: (
    name: string,
  ) => Promise<{ credentials: { username?: string; password?: string }[]; problems: string[] }>
  /** Returns the reason if a credential has been revoked. Absent: none is. */
  checkCredential?: (credential: Credential) => Promise<string | undefined>
}

/** A controller or scheduler that the leader runs. */
export interface Runnable {
  readonly name: string
  /** Resolves once its informers have synced and it is running. */
  start(): Promise<void>
  /** Resolves once it has stopped completely. */
  stop(): Promise<void>
}

export type ControllerFactory = (context: ControlContext) => Runnable

declare module '../../framework/feature.ts' {
  interface Feature<Needs, Gives, Options> {
    /** Loads its Kubernetes controllers, which run on the leader beside the built-in ones. */
    controllers?(): Promise<{ controllers: readonly ControllerFactory[] }>
  }
}
