/** What is the same on a full peer and on an edge node. */

import { statSync } from 'node:fs'
import { isReason } from '../../../../../api/object/api-error.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { handle } from '../../../../framework/admin-rpc.ts'
import type { Started } from '../../../../framework/feature.ts'
import { Reconciler, type Requeue } from '../../../../framework/reconciler.ts'
import { release } from '../../../../framework/release.ts'
import { stopForTrial, type ThisNode } from '../rollout/this-node.ts'
import { runningExecutable } from '../switch/executables.ts'
import { installedExecutable, isOnTrial } from '../switch/process.ts'
import { Applier, type ApplierOptions } from './applier.ts'
import type { StartSettings } from './combine.ts'
import { desiredFor, settingsIn } from './desired.ts'
import { type NodeValue, nodeValuesCall } from './rpc.ts'
import { readStored } from './stored.ts'

export interface NodeNeeds extends ThisNode {
  startSettings?: StartSettings
}

type Context = Omit<ApplierOptions, 'file' | 'started' | 'assertRestartable' | 'restart'>

/** `wake` is for changes of the ConfigMaps and the Nodes. `passTurns` is the additional work of a full peer. */
export async function startOnThisNode(
  node: NodeNeeds,
  context: Context,
  passTurns?: () => Promise<Requeue>,
): Promise<Required<Pick<Started, 'runnables' | 'admin'>> & { wake(): void }> {
  const { startSettings: started, directory, mesh, cluster } = node
  if (started === undefined) throw new Error('this node was not started by skein start')
  const file = directory.clusterSettings
  const { trial, failure } = await readStored(file)
  // Links on demand would stay idle. A hold lasts for two minutes after its release, which is enough to judge a failure.
  for (const name of (trial ?? (failure?.isConfirmed === undefined ? failure : undefined))?.contacts ?? []) {
    const key = cluster.membership.nodeNamed(name)?.key
    const release = key === undefined ? undefined : mesh.links.hold(key)
    if (!isOnTrial) release?.()
  }
  const applier = new Applier({
    ...context,
    file,
    started,
    assertRestartable() {
      if (release.commit === 'source') throw new Error('it runs from source')
      if (statSync(installedExecutable).ino !== statSync(runningExecutable).ino)
        throw new Error(`${installedExecutable} was replaced since the node started: restart the node`)
      node.assertRestartable?.()
    },
    restart: () => stopForTrial(node),
  })
  // During a trial, the supervisor owns the node's stored state.
  const steps = isOnTrial ? [] : [() => applier.reconcile(), ...(passTurns ? [passTurns] : [])]
  const reconcilers = steps.map(
    (step) =>
      new Reconciler({
        reconcile: () =>
          step().catch((error) => {
            if (isReason(error, 'Conflict') || isReason(error, 'AlreadyExists')) return 1000
            throw error
          }),
        failed: ({ message }) => context.log.warn('a step failed; trying again', { error: message }),
        retry: { firstMs: 2000, maxMs: 60_000 },
        delaysWakeAfterFailure: true,
      }),
  )
  return {
    // A stopping node must not wait for a write without quorum.
    runnables: reconcilers.map((reconciler) => ({ runsOn: 'one-node', reconciler, firstDelayMs: 0 })),
    admin: [handle(nodeValuesCall, async () => ({ node: context.self, values: valuesOf(started, context) }))],
    wake() {
      for (const reconciler of reconcilers) reconciler.wakeAfter(1000)
    },
  }
}

export function valuesOf({ own, inForce }: StartSettings, { view, self }: Pick<Context, 'view' | 'self'>): NodeValue[] {
  const node = (view.get(nodes, '', self)?.object ?? { metadata: { name: self } }) as Node
  const { values, sources } = desiredFor(settingsIn(view), node)
  const [running, desired] = [inForce, values].map(
    (one) => new Map(Object.entries(one).map(([key, texts]) => [key, texts.join(' ')])),
  )
  return [...new Set([...own.keys(), ...running!.keys(), ...desired!.keys()])].sort().map((key) => {
    const [value, wanted, scope] = [running!.get(key), desired!.get(key), sources.get(key)]
    const local = own.get(key)
    if (local) return { key, ...local, note: wanted ? `overrides ${wanted} (${scope})` : '' }
    if (value === wanted) return { key, value: value!, source: `cluster, ${scope}`, note: '' }
    const note = `not applied yet: ${wanted ? `${wanted} (${scope})` : 'the default'}`
    return { key, value: value ?? '', source: value ? 'cluster, earlier' : 'default', note }
  })
}
