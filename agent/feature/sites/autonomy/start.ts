import { existsSync } from 'node:fs'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import { autonomyLabel, isAutonomous } from '../../../../api/object/site.ts'
import { namespaces } from '../../../../api/schema/generated/resources.ts'
import type { Started } from '../../../framework/feature.ts'
import { createInformerOnUse } from '../../../framework/lifecycle/informer-on-use.ts'
import { gauge } from '../../../framework/metrics.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { Needs } from './node/needs.ts'
import type { SiteBranch } from './node/site-branch.ts'
import type { AutonomyStatus } from './node/status.ts'
import { autonomyLabelInvalid, branchFailing } from './node/warnings.ts'
import { SiteWorkloads } from './workloads/site-workloads.ts'

const maxLabelWarnings = 10

const hasLabel = ({ metadata }: KubernetesObject): boolean => metadata?.labels?.[autonomyLabel] !== undefined

/** The code for branches is loaded only once a namespace is autonomous, or if this node has had a branch. */
export async function start(node: Needs): Promise<Started> {
  const { localApi } = node
  const log = node.log.child('branch')
  const informer = createInformerOnUse(localApi.registry, localApi.client('system:skein:autonomy'), namespaces, {
    matches: (namespace) => isAutonomous(namespace) || hasLabel(namespace),
    log,
  })
  const isWanted = () => informer.list().some(isAutonomous)
  let branch: SiteBranch | undefined
  let startError: string | undefined
  const loader = new Reconciler({
    async reconcile() {
      if (branch === undefined && (isWanted() || existsSync(node.directory.branch))) {
        const loaded = new (await import('./node/site-branch.ts')).SiteBranch(node, isWanted)
        await loaded.start()
        branch = loaded
      }
      startError = undefined
      branch?.refresh()
    },
    failed({ message }) {
      startError = message
      log.error("the site's branch cannot be read; trying again", { error: message })
    },
    retry: { firstMs: 1000, maxMs: 60_000 },
  })
  const wake = (): void => loader.wake()
  informer.addHandler({ added: wake, updated: wake, deleted: wake })
  await informer.synced()
  await loader.runNow()
  await branch?.settled()
  const { nodeName } = node.assignment
  const workloads = new SiteWorkloads({
    ...node,
    nodeName,
    branchApi: () => branch?.api,
    log: node.log.child('site-workloads'),
  })
  const state = (): AutonomyStatus['state'] => {
    if (branch?.report) return 'branch'
    if (!isWanted()) return 'off'
    return branch ? 'connected' : 'waiting'
  }
  return {
    runnables: [{ runsOn: 'every-node', reconciler: loader }],
    async stop() {
      informer.stop()
      await Promise.all([workloads.stop(), branch?.stop()])
    },
    status: () => ({ autonomy: { state: state(), port: node.options.sitePort, branch: branch?.report } }),
    warnings: () => [
      ...workloads.failure.warnings,
      ...(startError === undefined ? (branch?.warnings ?? []) : [branchFailing(startError)]),
      ...informer
        .list()
        .filter((namespace) => hasLabel(namespace) && !isAutonomous(namespace))
        .slice(0, maxLabelWarnings)
        .map(({ metadata }) => autonomyLabelInvalid(metadata!.name!, metadata!.labels![autonomyLabel]!)),
    ],
    metrics: () => metricsOf(branch?.report),
  }
}

function metricsOf(report: AutonomyStatus['branch']) {
  return [
    gauge('skein_branch_open', "Whether this node works on its site's branch instead of main.", report ? 1 : 0),
    gauge('skein_branch_members', 'Nodes that take part in the branch.', report?.members.length ?? 0),
    gauge(
      'skein_branch_unmerged_records',
      'Records of the branch that are not merged yet.',
      report?.unmergedRecords ?? 0,
    ),
    gauge('skein_branch_unmerged_bytes', 'Size of the records that are not merged yet.', report?.unmergedBytes ?? 0),
  ]
}
