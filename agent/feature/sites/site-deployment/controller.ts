import { siteOf } from '../../../../api/object/site.ts'
import { sites as sitesRef } from '../../../../api/object/site-kind.ts'
import { deployments as deploymentsRef, nodes as nodesRef } from '../../../../api/schema/generated/resources.ts'
import type { Deployment } from '../../../../api/schema/generated/types/apps-v1.ts'
import { readiness } from '../../../control/controller/node/lifecycle.ts'
import type { ControlContext } from '../../../control/controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../../control/controller-runtime/controller.ts'
import type { Writer } from '../../../control/controller-runtime/writer.ts'
import { controllerOf, isControlledBy, isDeleting, keyFor, keyOf, nameOf } from '../../../control/object/meta.ts'
import { SetAside } from '../../../framework/object-work/budget.ts'
import { withTypedStatus } from '../../../framework/object-work/status-schema.ts'
import { statusSchema } from './definition.ts'
import { type DeploymentTarget, stateOf } from './deployment-target.ts'
import { Expansion } from './expansion.ts'
import { planRollout } from './rollout.ts'
import { heldStatus, refusalOf, report, retryMs, watchNodePlaces } from './rollout-control.ts'
import { ownerLabel, type SiteDeployment, siteDeployments } from './shared/kind.ts'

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
  let expansion = new Expansion([])
  return {
    name: 'site-deployment-controller',
    watches: [
      watch(siteDeployments, (owner) => [keyOf(owner)]),
      watch(deploymentsRef, ownerKeys),
      watch(sitesRef, all),
      watchNodePlaces(all),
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
        await report(
          siteDeployments,
          owner,
          heldStatus(owner.status, rendered.message),
          writer,
          clock.nowMs(),
          rendered.reason,
        )
        return retryMs
      }
      const progress = new Map(owner.status?.sites?.map((one) => [one.site, one]))
      const targets = rendered.map(({ site, wanted }): DeploymentTarget => {
        const isOnline = bySite.get(site)!.some((node) => readiness(node) === 'True')
        const { current, obstacle } = claim(owner, deployments.get(keyOf(wanted)))
        return { site, isOnline, wanted, current, obstacle, reported: progress.get(site), ...stateOf(wanted, current) }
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
      await report(siteDeployments, owner, status, writer, clock.nowMs())
      return targets.some(({ obstacle }) => obstacle !== undefined) ? retryMs : undefined
    },
  }
}

function claim(owner: SiteDeployment, current: Deployment | undefined): Pick<DeploymentTarget, 'current' | 'obstacle'> {
  if (current === undefined || isControlledBy(current, owner)) return { current }
  if (controllerOf(current) === undefined && ownerKeys(current)[0] === keyOf(owner)) return { current }
  return { obstacle: `another Deployment is named ${nameOf(current)}: delete it, or rename the SiteDeployment` }
}

/** Takes back a Deployment that was left by `kubectl delete --cascade=orphan`. */
async function adopt(target: DeploymentTarget, writer: Writer): Promise<void> {
  const { current, wanted } = target
  if (current === undefined || controllerOf(current) !== undefined) return
  const ownerReferences = [...(current.metadata?.ownerReferences ?? []), ...wanted.metadata!.ownerReferences!]
  target.current = await writer.update(deploymentsRef, {
    ...current,
    metadata: { ...current.metadata, ownerReferences },
  })
}

async function write(owner: SiteDeployment, target: DeploymentTarget, writer: Writer): Promise<void> {
  const { current, wanted } = target
  const annotations = { ...current?.metadata?.annotations, ...wanted.metadata!.annotations }
  const metadata = { ...current?.metadata, labels: wanted.metadata!.labels, annotations }
  try {
    target.current = await (current
      ? writer.update(deploymentsRef, { ...current, metadata, spec: wanted.spec })
      : writer.create(deploymentsRef, wanted))
    Object.assign(target, stateOf(wanted, target.current))
    writer.event(owner, 'Normal', 'UpdatingSite', `Rolling out to site ${target.site}`)
  } catch (error) {
    target.obstacle = refusalOf(error)
  }
}
