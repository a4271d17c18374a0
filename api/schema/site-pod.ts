import { edgeTaint } from '../object/edge-node.ts'
import { siteLabel } from '../object/site.ts'
import type { PodSpec, Toleration } from './generated/types/core-v1.ts'

const edgeToleration: Toleration = { key: edgeTaint.key, operator: 'Exists', effect: edgeTaint.effect }

/** The spec of a pod in a namespace that is bound to the site. A selector for another site stays, so that admission can refuse it. */
export function confinedToSite(spec: PodSpec, site: string): PodSpec {
  const { nodeSelector, tolerations = [] } = spec
  const isTolerated = tolerations.some(({ key }) => key === edgeTaint.key)
  return {
    ...spec,
    nodeSelector: { [siteLabel]: site, ...nodeSelector },
    tolerations: isTolerated ? tolerations : [...tolerations, { ...edgeToleration }],
  }
}
