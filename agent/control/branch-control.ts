import type { Client } from '../../api/client/client.ts'
import { EventRecorder } from '../../api/client/event/event-recorder.ts'
import { configmaps, deployments, jobs, pods, replicasets, secrets } from '../../api/schema/generated/resources.ts'
import type { Clock } from '../../mesh/clock/clock.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import type { Control } from './control.ts'
import { cronJobController } from './controller/cronjob/controller.ts'
import { deploymentController } from './controller/deployment/controller.ts'
import { endpointsController } from './controller/endpoints/controller.ts'
import { endpointSliceController } from './controller/endpointslice/controller.ts'
import { jobController } from './controller/job/controller.ts'
import { ttlAfterFinishedController } from './controller/job/ttl.ts'
import { type BranchScope, branchNodeControllers, branchVerdictsWritten } from './controller/node/branch-controllers.ts'
import { QuotaUsage } from './controller/quota/quota-usage.ts'
import { replicaSetController } from './controller/replicaset/controller.ts'
import { type PodOnMain, statefulSetController } from './controller/statefulset/controller.ts'
import type { ControlContext, ControllerFactory, Runnable } from './controller-runtime/context.ts'
import { Controller } from './controller-runtime/controller.ts'
import { Informers } from './controller-runtime/informers.ts'
import { Scheduler } from './scheduler/scheduler.ts'
import { branchVolumeCopier } from './volume-state/copies.ts'

export interface BranchControlOptions extends BranchScope {
  /** A client of the branch's API. */
  client: Client
  podOnMain?: PodOnMain
  clock: Clock
  log: Logger
  siteLogs?: ControlContext['siteLogs']
  /** They act only on the volumes that the site's log owns. */
  volumeControllers?: ControllerFactory
  /** [0, 1). Default Math.random. */
  random?: () => number
}

const workloadControllers = [
  deploymentController,
  replicaSetController,
  endpointSliceController,
  endpointsController,
  cronJobController,
  jobController,
  ttlAfterFinishedController,
]
/** The kinds whose quota usage can change on a branch. */
const counted = [pods, replicasets, deployments, configmaps, secrets, jobs]

/** Starts the scheduler and controllers of one opening of a branch, on its primary, and returns at once. */
export function startBranchControl(options: BranchControlOptions): Control {
  const { client, clock, site, random = Math.random } = options
  const log = options.log.child('branch-control')
  const manager = client.as('system:kube-controller-manager')
  const informers = new Informers(manager, log, random)
  const events = new EventRecorder(manager, clock, log)
  const context: ControlContext = {
    client,
    informers,
    events,
    clock,
    log,
    random,
    branch: { site },
    siteLogs: options.siteLogs,
    heard: () => new Map(),
  }
  const stopping = new AbortController()
  const running: Runnable[] = []
  const run = (runnables: Runnable[]) => {
    running.push(...runnables)
    return Promise.all(runnables.map((runnable) => runnable.start()))
  }
  const start = async () => {
    await run([branchVolumeCopier(context)])
    stopping.signal.throwIfAborted()
    await run(branchNodeControllers(context, options).map((definition) => new Controller(context, definition)))
    // The base has main's verdicts, by which the wrong pods would be away.
    await branchVerdictsWritten(context, options, stopping.signal)
    stopping.signal.throwIfAborted()
    const controllers = workloadControllers.map((define) => new Controller(context, define(context)))
    controllers.push(new Controller(context, statefulSetController(context, options.podOnMain)))
    await run([new Scheduler(context), new QuotaUsage(context, counted), ...controllers])
    stopping.signal.throwIfAborted()
    if (options.volumeControllers) await run([options.volumeControllers(context)])
  }
  const ready = start()
  const settled = ready.catch((error) => {
    if (!stopping.signal.aborted) log.error("the branch's controllers failed to start", { error: String(error) })
  })
  return {
    ready: () => ready,
    async stop() {
      stopping.abort()
      informers.stop()
      await Promise.all([settled, events.stop(), ...running.map((runnable) => runnable.stop())])
    },
  }
}
