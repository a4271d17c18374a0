import { createInformer } from '../../../api/client/reflector.ts'
import type { ClientFactory } from '../../../api/client/site-switch.ts'
import { capabilities, capabilitiesAnnotation, updatePullsEntry } from '../../../api/object/capabilities.ts'
import { nodes } from '../../../api/schema/generated/resources.ts'
import type { Role } from '../../../mesh/link/links.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Feature, RunningNode, Started } from '../../framework/feature.ts'
import { loaderOf } from '../../framework/lifecycle/feature-list.ts'
import { Reconciler } from '../../framework/reconciler.ts'

interface Sources {
  role: Role
  options?: { disablesWorker?: boolean }
  features: readonly Feature[]
  running: Pick<RunningNode, 'inactive' | 'onChange'>
}

interface Needs extends Sources {
  assignment: { nodeName: string }
  siteClient: ClientFactory
  log: Logger
}

/** The annotation's value. Undefined while one of the features is starting, so that an ordinary restart writes nothing. */
export function capabilitiesText({ role, options, features, running }: Sources): string | undefined {
  // Other nodes assume that a full peer has each capability that it does not list.
  if (options?.disablesWorker) return capabilities.map((name) => `${name}=disabled`).join()
  const states = new Map(running.inactive.map(({ name, state }) => [name, state]))
  // An unused feature is never inactive, but it could not start without the network.
  const network = states.get('network')
  for (const { name, use } of features) if (use && network && !states.has(name)) states.set(name, network)
  const own = capabilities.filter((name) => features.some((one) => one.name === name && loaderOf(one, role)))
  if (own.some((name) => states.get(name) === 'starting')) return undefined
  const entries = own.map((name) => `${name}=${states.has(name) ? 'failed' : 'ok'}`)
  return [...entries, ...(role === 'edge' ? [] : [updatePullsEntry])].join()
}

/** Publishes this node's capabilities. It must be listed after their features, because `inactive` omits later ones. */
export async function start(node: Needs): Promise<Started> {
  const { nodeName } = node.assignment
  const { log } = node
  const client = node.siteClient(`system:node:${nodeName}`)
  const informer = createInformer(client, nodes, { fieldSelector: `metadata.name=${nodeName}`, log })
  const reconciler = new Reconciler({
    async reconcile() {
      const [own, text] = [informer.list()[0], capabilitiesText(node)]
      if (!own || text === undefined || own.metadata?.annotations?.[capabilitiesAnnotation] === text) return
      const patch = { metadata: { annotations: { [capabilitiesAnnotation]: text } } }
      await client.resource(nodes).patch(nodeName, patch, { type: 'merge' })
    },
    failed: ({ message }) => log.debug("this node's capabilities were not published; trying again", { error: message }),
    retry: { firstMs: 1000, maxMs: 300_000 },
  })
  const wake = () => reconciler.wake()
  informer.addHandler({ added: wake, updated: wake })
  const unsubscribe = node.running.onChange(wake)
  return {
    async stop() {
      unsubscribe()
      informer.stop()
      // Not awaited, because without quorum a write takes seconds to fail.
      void reconciler.stop()
    },
  }
}
