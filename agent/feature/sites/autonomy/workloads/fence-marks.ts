/** Copies the stages of the site's fences to the Nodes in the store that this node follows. Pure. */

import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import {
  type Fence,
  fenceAnnotation,
  fenceMarkOf,
  fencePrefix,
  formatFenceMark,
} from '../../../../control/object/fencing.ts'
import { withMetadata } from '../../../../control/object/meta.ts'
import { guardPrefix } from '../../fencing/index.ts'
import { type Facts, find, type Step } from './facts.ts'

export function* fenceMarkSteps({ node, site, records, store, nowMs }: Facts): Generator<Step> {
  for (const { key } of records.list(guardPrefix)) {
    const name = key.slice(guardPrefix.length)
    const before = find(store, nodes, '', name)
    // A node that is no longer a server of this site never lifts its fence here.
    if (!before || siteOf(before) !== site || isEdgeNode(before)) continue
    const { id = '', leaseEnded, isComplete = false, yielded } = records.get<Fence>(fencePrefix + name)?.value ?? {}
    const mark = fenceMarkOf(before)
    const wanted = leaseEnded
      ? formatFenceMark({
          id,
          isComplete,
          atMs: mark?.id === id ? mark.atMs : nowMs,
          hasFailedDisk: yielded?.kind === 'disk',
        })
      : undefined
    const { [fenceAnnotation]: present, ...annotations } = before.metadata?.annotations ?? {}
    // A node that can read its own fence is about to lift it.
    if (wanted === present || (wanted && name === node)) continue
    if (wanted) annotations[fenceAnnotation] = wanted
    const after = withMetadata(before, { annotations })
    yield { id: `mark nodes/${name}`, type: 'write', writes: [{ ref: nodes, before, after }] }
  }
}
