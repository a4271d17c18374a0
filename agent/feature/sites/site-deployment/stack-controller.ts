import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { boundSiteOf } from '../../../../api/object/site.ts'
import { sites } from '../../../../api/object/site-kind.ts'
import {
  clusterrolebindings,
  clusterroles,
  configmaps,
  customresourcedefinitions,
  jobs,
  namespaces,
  nodes,
  pods,
  rolebindings,
} from '../../../../api/schema/generated/resources.ts'
import { readiness } from '../../../control/controller/node/lifecycle.ts'
import type { ControlContext } from '../../../control/controller-runtime/context.ts'
import {
  type ControllerDefinition,
  reads,
  type Watch,
  watch,
  watchMetadata,
} from '../../../control/controller-runtime/controller.ts'
import type { Writer } from '../../../control/controller-runtime/writer.ts'
import {
  type ApiObject,
  byCreation,
  controllerOf,
  isControlledBy,
  isDeleting,
  keyFor,
  keyOf,
  nameOf,
  namespaceOf,
} from '../../../control/object/meta.ts'
import { isFinished } from '../../../control/object/pod.ts'
import { SetAside } from '../../../framework/object-work/budget.ts'
import { quarantine } from '../../../framework/object-work/quarantine.ts'
import { settingsNamespace } from '../../../framework/settings.ts'
import { helmCharts } from '../../applications/helm/index.ts'
import { approvalsName } from './cluster-objects/approvals.ts'
import { unbindDeletedSites } from './cluster-objects/install.ts'
import { StackCrds } from './crds/install.ts'
import { DriftCache, watchedKinds } from './release/drift.ts'
import { stopInWaves } from './release/removal.ts'
import { heldStatus, report, retryMs, watchNodePlaces } from './rollout-control.ts'
import { controlNamespace, type SiteStack, StackError, siteStacks, stackLabel, stackOf } from './shared/stack.ts'
import { StackRenderer } from './stack-render.ts'
import { obstacleOf, StackRollout, type StackSources } from './stack-rollout.ts'
import { StackSite } from './stack-site.ts'
import { stackErrors } from './stack-validation.ts'

const stackKeys = (object: KubernetesObject | undefined): string[] => [stackOf(object) ?? []].flat()

/** Rolls each SiteStack out, and stops the sites of deleted stacks. All state is in the API, so any leader can continue. */
export function siteStackController(context: ControlContext): ControllerDefinition {
  const { informers, clock } = context
  const stacks = informers.of(siteStacks)
  const spaces = informers.indexed(namespaces, stackLabel, stackKeys)
  const all = (): string[] => stacks.list().map(keyOf)
  const byNamespace = (object: KubernetesObject): string[] => stackKeys(spaces.get(namespaceOf(object)))
  const drifts = new DriftCache(context)
  const watchRelease = (ref: ResourceRef): Watch => {
    const changed = (object: KubernetesObject): string[] => {
      drifts.changed(ref, object)
      return byNamespace(object)
    }
    const isOfStatus = ({ metadata: was }: ApiObject, { metadata: is }: ApiObject): boolean =>
      is?.generation !== undefined && is.generation === was?.generation && is.uid === was?.uid && !is.deletionTimestamp
    return {
      ...watchMetadata(ref, changed),
      updated: (was, is) => (isOfStatus(was, is) ? byNamespace(is) : [...new Set([...changed(was), ...changed(is)])]),
    }
  }
  const sources = new Map<string, StackSources>()

  function sourcesOf(stack: SiteStack): StackSources {
    const known = sources.get(nameOf(stack))
    const { uid, generation } = known?.renderer.stack.metadata ?? {}
    if (known && uid === stack.metadata.uid && generation === stack.metadata.generation) return known
    const errors = quarantine.run(stack, () => stackErrors(stack))
    if (errors instanceof SetAside) throw new StackError(errors.message)
    if (errors[0]) throw new StackError(`${errors[0].field}: ${errors[0].message}`)
    const created = { renderer: new StackRenderer(stack), crds: new StackCrds(context) }
    sources.set(nameOf(stack), created)
    return created
  }

  return {
    name: 'site-stack-controller',
    watches: [
      watch(siteStacks, (stack) => [keyOf(stack)]),
      watch(sites, all),
      watchNodePlaces(all),
      watch(namespaces, stackKeys),
      watchMetadata(customresourcedefinitions, all),
      watch(clusterroles, stackKeys),
      reads(rolebindings),
      watch(clusterrolebindings, stackKeys),
      watchMetadata(configmaps, (one) => (keyOf(one) === keyFor(settingsNamespace, approvalsName) ? all() : [])),
      ...[helmCharts, pods].map((ref) => watchMetadata(ref, byNamespace)),
      ...watchedKinds.map(watchRelease),
    ],
    async reconcile(name, writer) {
      const stack = stacks.get(name)
      const installed = spaces
        .byIndex(stackLabel, name)
        .filter((one) => boundSiteOf(one) !== undefined && !isDeleting(one))
        .sort(byCreation)
        .map((one) => new StackSite(context, writer, name, boundSiteOf(one)!, nameOf(one)))
      await unbindDeletedSites(context, writer, name)
      if (!stack || isDeleting(stack)) {
        sources.delete(name)
        const { nextAtMs } = await stopInWaves(installed, {}, clock.nowMs())
        return nextAtMs && nextAtMs - clock.nowMs()
      }
      await restartStrandedJobs(context, writer, controlNamespace(name))
      const advance = async () => {
        for (const site of installed) site.drift = await drifts.of(site.namespace, name)
        return new StackRollout(context, writer, stack, sourcesOf(stack), installed).advance()
      }
      const { status, recheckMs } = await advance().catch((error: unknown) => ({
        status: heldStatus(stack.status, obstacleOf(error)),
        recheckMs: retryMs,
      }))
      await report(siteStacks, stack, status, writer, clock.nowMs())
      return recheckMs
    },
  }
}

/** Helm may run in any site, and that site's cut line must not hold up another site. The Helm controller creates the Job again. */
async function restartStrandedJobs({ informers }: ControlContext, writer: Writer, namespace: string): Promise<void> {
  for (const pod of informers.of(pods).list(namespace)) {
    const node = informers.of(nodes).get(pod.spec?.nodeName ?? '')
    if (!node || readiness(node) !== 'Unknown' || isFinished(pod) || isDeleting(pod)) continue
    const job = informers
      .of(jobs)
      .list(namespace)
      .find((one) => isControlledBy(pod, one) && controllerOf(one)?.kind === helmCharts.kind)
    if (job) await writer.delete(jobs, job, { propagationPolicy: 'Background' })
  }
}
