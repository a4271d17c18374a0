import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { siteOf, verdictOf } from '../../../../../api/object/site.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'

export const readiness = (node: Node): string | undefined =>
  node.status?.conditions?.find(({ type }) => type === 'Ready')?.status

export const isReady = (node: Node): boolean => readiness(node) === 'True' && verdictOf(node) === undefined

export const serverCount = (site: string, nodes: readonly KubernetesObject[]): number =>
  nodes.filter((node) => siteOf(node) === site && !isEdgeNode(node)).length
