import { isShuttingDown } from '../../../api/object/capabilities.ts'
import { isEqualJson } from '../../../api/object/json-value.ts'
import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import { volumeSupportOf } from '../object/replicated-volume.ts'

/** Something that a filter looks at changed; a heartbeat is nothing of that sort. */
export function isOtherPlace(previous: Node, node: Node): boolean {
  return !(
    isEqualJson(previous.status?.allocatable, node.status?.allocatable) &&
    isEqualJson(previous.metadata?.labels, node.metadata?.labels) &&
    isEqualJson(volumeSupportOf(previous), volumeSupportOf(node)) &&
    isEqualJson(previous.spec?.taints, node.spec?.taints) &&
    isShuttingDown(previous) === isShuttingDown(node) &&
    (previous.spec?.unschedulable ?? false) === (node.spec?.unschedulable ?? false)
  )
}
