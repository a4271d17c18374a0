import { lackText } from '../../../../../api/object/capabilities.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { BackupContext } from './context.ts'
import type { NodeFacts } from './model/placement.ts'
import { announcedStores } from './store/announcement.ts'

/** All members by their number, from this node's replica. */
export async function nodeFacts(context: BackupContext): Promise<NodeFacts[]> {
  const { items } = await context.client.resource(nodes).list({ resourceVersion: '0' })
  return context
    .nodes()
    .toSorted((a, b) => a.number - b.number)
    .map(({ name, key }) => {
      const object = items.find(({ metadata }) => metadata?.name === name)
      // A node reports False while it is starting. Only Unknown means that it is not heard.
      const isSilent = object?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'Unknown')
      return {
        name,
        key,
        site: siteOf(object),
        isEdge: isEdge(context, name),
        isReady: name === context.nodeName || (object !== undefined && !isSilent),
        obstacle: object && lackText(object, 'backup-volumes'),
        destinations: object ? announcedStores(object) : [],
      }
    })
}

export function isEdge({ nodes, peers }: BackupContext, node: string): boolean {
  return nodes().some(({ name }) => name === node) && !peers.members().some(({ name }) => name === node)
}
