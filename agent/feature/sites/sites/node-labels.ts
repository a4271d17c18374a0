/** How a node's site is stored on its Node. Pure. */
import type { KubernetesObject } from '../../../../api/object/object.ts'
import { explicitZoneOf, siteLabel, siteZoneAnnotation, zoneLabel } from '../../../../api/object/site.ts'
import type { Assignment } from './discovery.ts'

const assignmentAnnotation = 'skein.local/site-assignment'

export function storedAssignment(node: KubernetesObject | undefined): Assignment | undefined {
  try {
    const stored = JSON.parse(node?.metadata?.annotations?.[assignmentAnnotation] ?? 'null')
    return typeof stored?.site === 'string' ? stored : undefined
  } catch {
    // Somebody edited the annotation. The leader writes it again.
    return undefined
  }
}

/** The merge patch that puts the node into the site, or undefined if it is there. It fails if the Node has changed. */
export function assignmentPatch(node: KubernetesObject, assignment: Assignment): KubernetesObject | undefined {
  const { site, namedBy, router, previous } = assignment
  const setsZone = explicitZoneOf(node) === undefined
  const labels = { [siteLabel]: site, ...(setsZone && { [zoneLabel]: site }) }
  const annotations = {
    [assignmentAnnotation]: JSON.stringify({ site, namedBy, router, previous }),
    ...(setsZone && { [siteZoneAnnotation]: site }),
  }
  const has = (wanted: object, present: Record<string, string> = {}): boolean =>
    Object.entries(wanted).every(([key, value]) => present[key] === value)
  if (has(labels, node.metadata?.labels) && has(annotations, node.metadata?.annotations)) return undefined
  return { metadata: { resourceVersion: node.metadata?.resourceVersion, labels, annotations } }
}
