import { createInformer } from '../../../../api/client/reflector.ts'
import type { SiteSwitch } from '../../../../api/client/site-switch.ts'
import { sharedFlagsAnnotation as annotation } from '../../../../api/object/capabilities.ts'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ComponentSources } from '../../../cluster/component-options.ts'
import type { Started } from '../../../framework/feature.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { flagsDiffer } from './warnings.ts'

const flagsOf = ({ metadata }: Node): string => metadata?.annotations?.[annotation] ?? ''

export async function start({
  options,
  siteSwitch,
  assignment: { nodeName },
  log,
}: ComponentSources & { siteSwitch: SiteSwitch }): Promise<Started> {
  const own = [
    ...(options.encrypt === 'always' ? ['encrypt=always'] : []),
    ...new Set(options.disabled?.filter((name) => name !== 'runtimes').map((name) => `disable=${name}`)),
  ]
  const client = siteSwitch.client(`system:node:${nodeName}`)
  const informer = createInformer(client, nodes, { log })
  const isOwn = ({ metadata }: Node) => metadata!.name === nodeName
  const reconciler = new Reconciler({
    async reconcile() {
      const node = informer.list().find(isOwn)
      if (node && flagsOf(node) !== own.join())
        await client
          .resource(nodes)
          .patch(nodeName, { metadata: { annotations: { [annotation]: own.join() || null } } }, { type: 'merge' })
      if (node && own.length === 0) informer.stop()
    },
    failed: (error) => log.warn("this node's flags were not published; trying again", { error: error.message }),
    retry: { firstMs: 5000, maxMs: 600_000 },
    delaysWakeAfterFailure: true,
  })
  informer.addHandler({ added: () => reconciler.wake(), updated: () => reconciler.wake() })
  return {
    async stop() {
      informer.stop()
      await reconciler.stop()
    },
    warnings: () =>
      own.flatMap((flag) => {
        const others = informer.list().filter((node) => !isOwn(node) && !flagsOf(node).split(',').includes(flag))
        return others.length === 0 ? [] : [flagsDiffer(flag, others.map(({ metadata }) => metadata!.name!).sort())]
      }),
  }
}
