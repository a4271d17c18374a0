import type { Client } from '../../api/client/client.ts'
import { EventRecorder } from '../../api/client/event/event-recorder.ts'
import type { LivenessRecorder } from '../../api/object/node-lease.ts'
import { namespaces } from '../../api/schema/generated/resources.ts'
import type { Clock } from '../../mesh/clock/clock.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { controllerDefinitions } from './controller/controllers.ts'
import { GarbageCollector } from './controller/garbage-collector/collector.ts'
import { QuotaUsage } from './controller/quota/quota-usage.ts'
import type { ClusterAuthority } from './controller-runtime/cluster-authority.ts'
import type { ControlContext, ControllerFactory, Runnable } from './controller-runtime/context.ts'
import { Controller } from './controller-runtime/controller.ts'
import { Informers } from './controller-runtime/informers.ts'
import { Scheduler } from './scheduler/scheduler.ts'

export interface ControlOptions {
  client: Client
  /** The Raft term of this leadership: all writes carry it and are refused once it is over. */
  term: number
  clock: Clock
  log: Logger
  /** PEM of the authority that signs the API servers' certificates: published as `kube-root-ca.crt`. */
  clusterCaPem: string
  /** Absent: nobody signs requests for certificates or looks for servers of extensions. */
  authority?: ClusterAuthority
  /** When each node's worker was last heard of over the mesh, by its name (`clock.monotonicMs()`). Absent: Leases tell. */
  heard?: ControlContext['heard']
  hasFailedProbe?: ControlContext['hasFailedProbe']
  /** Absent: the leader renews no Node Leases. */
  liveness?: LivenessRecorder
  siteLogs?: ControlContext['siteLogs']
  omitsNodeLoadBalancer?: boolean
  omitsHelmController?: boolean
  providedCredentials?: ControlContext['providedCredentials']
  checkCredential?: ControlContext['checkCredential']
  /** The controllers that features add. They share the informers of the built-in ones. */
  featureControllers?: readonly ControllerFactory[]
  /** How often autoscalers look. Default 15 s. */
  autoscalerSyncMs?: number
  /** [0, 1). Default Math.random. */
  random?: () => number
}

/** The leader's scheduler and controllers. */
export interface Control {
  /** Resolves when every loop has its first lists and works. Rejects only when stopped before. */
  ready(): Promise<void>
  /** Ends every loop; resolves when none of them writes any more. */
  stop(): Promise<void>
}

/**
 * Starts the scheduler and controllers, which only the leader runs, and returns at once. A controller whose writes are
 * rejected because the term is over backs off; the caller must stop it.
 */
export function startControl(options: ControlOptions): Control {
  const log = options.log.child('control')
  const stopping = new AbortController()
  const starting = startLoops(options, log, stopping.signal)
  const ready = starting.then(({ started }) => started)
  // Avoids an unhandled rejection. A caller of `ready` still gets the error.
  ready.catch(() => {})
  return {
    ready: () => ready,
    stop: async () => {
      stopping.abort()
      const running = await starting.catch(() => undefined)
      await running?.stop()
    },
  }
}

interface RunningLoops {
  started: Promise<void>
  stop(): Promise<void>
}

async function startLoops(options: ControlOptions, log: Logger, signal: AbortSignal): Promise<RunningLoops> {
  const { clock, clusterCaPem, authority, random = Math.random, heard = () => new Map() } = options
  const { autoscalerSyncMs, liveness } = options
  const client = options.client.fenced(options.term)
  await catchUp(client, log, signal)
  const informers = new Informers(client.as('system:kube-controller-manager'), log, random)
  const events = new EventRecorder(client.as('system:kube-controller-manager'), clock, log)
  const context: ControlContext = { client, informers, events, clock, log, random, heard }
  context.hasFailedProbe = options.hasFailedProbe
  context.siteLogs = options.siteLogs
  context.providedCredentials = options.providedCredentials
  context.checkCredential = options.checkCredential
  context.omitsHelmController = options.omitsHelmController
  context.omitsNodeLoadBalancer = options.omitsNodeLoadBalancer
  const controllers = controllerDefinitions(context, { clusterCaPem, authority, autoscalerSyncMs, liveness }).map(
    (d) => new Controller(context, d),
  )
  const loops: Runnable[] = [
    new Scheduler(context),
    new GarbageCollector(context),
    new QuotaUsage(context),
    ...controllers,
  ]
  loops.push(...(options.featureControllers ?? []).map((create) => create(context)))
  const start = async (loop: Runnable) => {
    try {
      await loop.start()
    } catch (error) {
      if (!signal.aborted) log.error('a controller failed to start', { loop: loop.name, error: String(error) })
      throw error
    }
  }
  const started = Promise.all(loops.map(start)).then(() => {})
  // The error is logged above, and a caller that awaits `started` gets it too.
  started.catch(() => {})
  return {
    started,
    stop: async () => {
      informers.stop()
      await Promise.all([...loops.map((loop) => loop.stop()), events.stop()])
    },
  }
}

const catchUpPauseMs = 100

/**
 * Resolves when this node has all that earlier leaders wrote. Informers begin with what the node has; without this a
 * new leader would make again what the one before it made last. From here on writes of earlier terms are refused.
 */
async function catchUp(client: Client, log: Logger, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    try {
      await client.resource(namespaces).list({ limit: 1 })
      return
    } catch (error) {
      log.warn('the controllers are waiting for the latest state', { error: String(error) })
      await new Promise((resolve) => setTimeout(resolve, catchUpPauseMs))
    }
  }
  throw new Error('the controllers were stopped before they started')
}
