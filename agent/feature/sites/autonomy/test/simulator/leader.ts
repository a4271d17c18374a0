import { customResourceDefinitionController } from '../../../../../control/controller/crd/controller.ts'
import { cronJobController } from '../../../../../control/controller/cronjob/controller.ts'
import { deploymentController } from '../../../../../control/controller/deployment/controller.ts'
import { GarbageCollector } from '../../../../../control/controller/garbage-collector/collector.ts'
import { jobController } from '../../../../../control/controller/job/controller.ts'
import { nodeLifecycleController } from '../../../../../control/controller/node/controller.ts'
import { taintEvictionController } from '../../../../../control/controller/node/taint-eviction.ts'
import { replicaSetController } from '../../../../../control/controller/replicaset/controller.ts'
import { statefulSetController } from '../../../../../control/controller/statefulset/controller.ts'
import { volumeController } from '../../../../../control/controller/volume/controller.ts'
import type { ControlContext, Runnable } from '../../../../../control/controller-runtime/context.ts'
import { Controller } from '../../../../../control/controller-runtime/controller.ts'
import { Informers } from '../../../../../control/controller-runtime/informers.ts'
import { Scheduler } from '../../../../../control/scheduler/scheduler.ts'
import type { World } from './world.ts'

const forBoundNamespaces = [
  statefulSetController,
  cronJobController,
  jobController,
  volumeController,
  customResourceDefinitionController,
]

/** Starts those of main's controllers that take part in a cut, and resolves with a function that stops them. */
export async function startLeader(world: World): Promise<() => Promise<unknown>> {
  const client = world.api.client('system:control')
  const log = world.logger('leader')
  const informers = new Informers(client, log, Math.random)
  const context: ControlContext = {
    client,
    informers,
    log,
    events: { record() {} },
    clock: world.clock,
    random: Math.random,
    siteLogs: world.bound?.siteLogs,
    heard: () => world.heard,
  }
  const definitions = [
    deploymentController(context),
    replicaSetController(context),
    nodeLifecycleController(context, {}),
    taintEvictionController(context),
    ...(world.bound ? forBoundNamespaces.map((define) => define(context)) : []),
  ]
  const running: Runnable[] = [
    new Scheduler(context),
    ...definitions.map((definition) => new Controller(context, definition)),
  ]
  if (world.bound) running.push(new GarbageCollector(context), world.bound.volumeControllers(context))
  await Promise.all(running.map((one) => one.start()))
  return () => {
    informers.stop()
    return Promise.all(running.map((one) => one.stop()))
  }
}
