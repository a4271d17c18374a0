import { isShuttingDown } from '../../../../api/object/capabilities.ts'
import { boundSiteOf } from '../../../../api/object/site.ts'
import { fenceMarkOf } from '../../object/fencing.ts'
import { namespaceOf } from '../../object/meta.ts'
import { matchesNodeAffinity } from '../../object/node-selector.ts'
import { isAbsenceTaint, isTolerated, untoleratedTaint } from '../../object/taint.ts'
import { type Filter, temporary, unresolvable } from './filter.ts'

const cordon = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' }

/** Source: pkg/scheduler/framework/plugins/nodeunschedulable. */
export const nodeUnschedulable: Filter = {
  name: 'NodeUnschedulable',
  prepare({ pod }) {
    if (isTolerated(cordon, pod.spec?.tolerations)) return undefined
    const rejection = unresolvable('node(s) were unschedulable')
    return ({ node }) => (node.spec?.unschedulable ? rejection : undefined)
  },
}

export const nodeShutdown: Filter = {
  name: 'NodeShutdown',
  prepare({ pod }) {
    if (isTolerated(cordon, pod.spec?.tolerations)) return undefined
    const rejection = unresolvable('node(s) were shutting down')
    return ({ node }) => (isShuttingDown(node) ? rejection : undefined)
  },
}

/** Source: pkg/scheduler/framework/plugins/nodename. */
export const nodeName: Filter = {
  name: 'NodeName',
  prepare({ pod }) {
    const wanted = pod.spec?.nodeName
    if (!wanted) return undefined
    const rejection = unresolvable("node(s) didn't match the requested node name")
    return ({ name }) => (name === wanted ? undefined : rejection)
  },
}

/** Source: pkg/scheduler/framework/plugins/tainttoleration. */
export const taintToleration: Filter = {
  name: 'TaintToleration',
  prepare({ pod }) {
    const rejection = unresolvable('node(s) had untolerated taint(s)')
    return ({ taints }) => {
      if (!untoleratedTaint(taints, pod.spec?.tolerations)) return undefined
      const lasting = taints.filter((taint) => !isAbsenceTaint(taint))
      return untoleratedTaint(lasting, pod.spec?.tolerations) ? rejection : { ...rejection, isTemporary: true }
    }
  },
}

/** Source: pkg/scheduler/framework/plugins/nodeaffinity. */
export const nodeAffinity: Filter = {
  name: 'NodeAffinity',
  prepare({ pod }) {
    const { nodeSelector, affinity } = pod.spec ?? {}
    if (!nodeSelector && !affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution) return undefined
    const rejection = unresolvable("node(s) didn't match Pod's node affinity/selector")
    return ({ node }) => (matchesNodeAffinity(pod, node) ? undefined : rejection)
  },
}

/** A fenced node may still count as ready, and takes the pods of other namespaces. */
export const nodeFence: Filter = {
  name: 'NodeFence',
  prepare({ pod }, snapshot) {
    if (!boundSiteOf({ metadata: { labels: snapshot.labelsOfNamespace(namespaceOf(pod)) } })) return undefined
    const rejection = temporary('node(s) were fenced by their site')
    return ({ node }) => (fenceMarkOf(node) ? rejection : undefined)
  },
}
