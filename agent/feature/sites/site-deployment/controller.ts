import { ApiError } from '../../../../api/object/api-error.ts'
import { shortened } from '../../../../api/object/short-text.ts'
import { siteOf } from '../../../../api/object/site.ts'
import { sites as sitesRef } from '../../../../api/object/site-kind.ts'
import { deployments as deploymentsRef, nodes as nodesRef } from '../../../../api/schema/generated/resources.ts'
import type { Deployment } from '../../../../api/schema/generated/types/apps-v1.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import { readiness } from '../../../control/controller/node/lifecycle.ts'
import type { ControlContext } from '../../../control/controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../../control/controller-runtime/controller.ts'
import type { Writer } from '../../../control/controller-runtime/writer.ts'
import { putCondition } from '../../../control/object/condition.ts'
import { isEquivalent } from '../../../control/object/equal.ts'
import { controllerOf, isControlledBy, isDeleting, keyFor, keyOf, nameOf } from '../../../control/object/meta.ts'
import { SetAside } from '../../../framework/object-work/budget.ts'
import { withTypedStatus } from '../../../framework/object-work/status-schema.ts'
import { statusSchema } from './definition.ts'
import { Expansion } from './expansion.ts'
import { planRollout, type SiteTarget } from './rollout.ts'
import { ownerLabel, type SiteDeployment, type SiteDeploymentStatus, siteDeployments } from './shared/kind.ts'

/** A quota, budget or policy that refused a Deployment may have changed by then. */
const retryMs = 60_000
const ownerIndex = 'siteDeployment'

function ownerKeys({ metadata }: Deployment): string[] {
  const name = metadata?.labels?.[ownerLabel]
  return name === undefined ? [] : [keyFor(metadata?.namespace, name)]
}

/** Keeps one Deployment in each selected site, and updates them one after another. */
export function siteDeploymentController({ informers, clock }: ControlContext): ControllerDefinition {
  const owners = informers.of(siteDeployments)
  const sites = informers.of(sitesRef)
  const nodes = informers.of(nodesRef)
  const deployments = informers.indexed(deploymentsRef, ownerIndex, ownerKeys)
  const all = (): string[] => owners.list().map(keyOf)
  const place = (node: Node): string => `${siteOf(node)} ${readiness(node)}`
  let expansion = new Expansion([])
  return {
    name: 'site-deployment-controller',
    watches: [
      watch(siteDeployments, (owner) => [keyOf(owner)]),
      watch(deploymentsRef, ownerKeys),
      watch(sitesRef, all),
      { ...watch(nodesRef, all), updated: (was, is) => (place(was as Node) === place(is as Node) ? [] : all()) },
    ],
    async reconcile(key, writer) {
      const stored = owners.get(key)
      if (stored === undefined || isDeleting(stored)) return undefined
      const owner = withTypedStatus(stored, statusSchema)
      const bySite = Map.groupBy(nodes.list(), siteOf)
      const withNodes = sites.list().filter((site) => bySite.has(nameOf(site)))
      if (!expansion.isFor(withNodes)) expansion = new Expansion(withNodes)
      const rendered = expansion.render(stored, owners.list(owner.metadata.namespace))
      if (rendered instanceof SetAside) {
        // Its Deployments stay as they are. Failed sites stay listed, because the rollout must remember them.
        const { selectedSites = 0, sites = [] } = owner.status ?? {}
        const status = {
          phase: 'Failed' as const,
          message: rendered.message,
          selectedSites,
          readySites: 0,
          sites: sites.filter(({ phase }) => phase === 'Failed'),
        }
        await report(owner, status, writer, clock.nowMs(), rendered.reason)
        return retryMs
      }
      const progress = new Map(owner.status?.sites?.map((one) => [one.site, one]))
      const targets = rendered.map(({ site, wanted }): SiteTarget => {
        const isOnline = bySite.get(site)!.some((node) => readiness(node) === 'True')
        return { site, isOnline, wanted, reported: progress.get(site), ...claim(owner, deployments.get(keyOf(wanted))) }
      })
      for (const target of targets) await adopt(target, writer)
      for (const target of planRollout(owner.spec, targets).writes) await write(owner, target, writer)
      const { status } = planRollout(owner.spec, targets)
      for (const deployment of owner.spec.paused ? [] : deployments.byIndex(ownerIndex, key)) {
        const site = siteOf(deployment) ?? ''
        if (!isControlledBy(deployment, owner) || isDeleting(deployment)) continue
        if (targets.some((target) => target.site === site)) continue
        // A site without nodes may have been renamed. Its pods serve until those under the new name are ready.
        const isSettled = status.sites.every(({ phase }) => phase === 'Ready' || phase === 'Offline')
        const isKnown = [...bySite.keys()].every((name) => name === undefined || sites.get(name) !== undefined)
        if (bySite.has(site) ? sites.get(site) !== undefined : isSettled && isKnown)
          await writer.delete(deploymentsRef, deployment)
      }
      await report(owner, status, writer, clock.nowMs())
      return targets.some(({ obstacle }) => obstacle !== undefined) ? retryMs : undefined
    },
  }
}

function claim(owner: SiteDeployment, current: Deployment | undefined): Pick<SiteTarget, 'current' | 'obstacle'> {
  if (current === undefined || isControlledBy(current, owner)) return { current }
  if (controllerOf(current) === undefined && ownerKeys(current)[0] === keyOf(owner)) return { current }
  return { obstacle: `another Deployment is named ${nameOf(current)}: delete it, or rename the SiteDeployment` }
}

/** Takes back a Deployment that was left by `kubectl delete --cascade=orphan`. */
async function adopt(target: SiteTarget, writer: Writer): Promise<void> {
  const { current, wanted } = target
  if (current === undefined || controllerOf(current) !== undefined) return
  const ownerReferences = [...(current.metadata?.ownerReferences ?? []), ...wanted.metadata!.ownerReferences!]
  target.current = await writer.update(deploymentsRef, {
    ...current,
    metadata: { ...current.metadata, ownerReferences },
  })
}

async function write(owner: SiteDeployment, target: SiteTarget, writer: Writer): Promise<void> {
  const { current, wanted } = target
  const annotations = { ...current?.metadata?.annotations, ...wanted.metadata!.annotations }
  const metadata = { ...current?.metadata, labels: wanted.metadata!.labels, annotations }
  try {
    target.current = await (current
      ? writer.update(deploymentsRef, { ...current, metadata, spec: wanted.spec })
      : writer.create(deploymentsRef, wanted))
    writer.event(owner, 'Normal', 'UpdatingSite', `Rolling out to site ${target.site}`)
  } catch (error) {
    if (!(error instanceof ApiError && [400, 403, 413, 422].includes(error.code))) throw error
    target.obstacle = shortened(error.message, 1024)
  }
}

async function report(
  owner: SiteDeployment,
  next: SiteDeploymentStatus,
  writer: Writer,
  nowMs: number,
  reason: string = next.phase,
): Promise<void> {
  const { phase, message } = next
  const ready = { type: 'Ready', status: phase === 'Complete' ? 'True' : 'False', reason, message }
  const observedGeneration = owner.metadata.generation
  const conditions = putCondition(owner.status?.conditions, ready, nowMs)
  const status = { ...next, observedGeneration, conditions }
  if (isEquivalent(status, owner.status)) return
  if (phase === 'Failed' && owner.status?.phase !== phase) writer.event(owner, 'Warning', 'RolloutFailed', message)
  await writer.updateStatus(siteDeployments, { ...owner, status })
}
