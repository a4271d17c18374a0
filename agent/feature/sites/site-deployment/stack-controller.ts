import type { KubernetesObject } from '../../../../api/object/object.ts'
import { boundSiteOf } from '../../../../api/object/site.ts'
import { sites } from '../../../../api/object/site-kind.ts'
import { jobs, namespaces, nodes, pods, rolebindings, secrets } from '../../../../api/schema/generated/resources.ts'
import { readiness } from '../../../control/controller/node/lifecycle.ts'
import type { ControlContext } from '../../../control/controller-runtime/context.ts'
import {
  type ControllerDefinition,
  reads,
  watch,
  watchMetadata,
} from '../../../control/controller-runtime/controller.ts'
import type { Writer } from '../../../control/controller-runtime/writer.ts'
import {
  byCreation,
  controllerOf,
  isControlledBy,
  isDeleting,
  keyOf,
  nameOf,
  namespaceOf,
} from '../../../control/object/meta.ts'
import { isFinished } from '../../../control/object/pod.ts'
import { SetAside } from '../../../framework/object-work/budget.ts'
import { quarantine } from '../../../framework/object-work/quarantine.ts'
import { helmCharts } from '../../applications/helm/index.ts'
import { heldStatus, report, retryMs, watchNodePlaces } from './rollout-control.ts'
import { controlNamespace, type SiteStack, siteStacks, stackLabel, stackOf } from './shared/stack.ts'
import { StackError, StackRenderer } from './stack-render.ts'
import { obstacleOf, StackRollout } from './stack-rollout.ts'
import { StackSite } from './stack-site.ts'
import { stackErrors } from './stack-validation.ts'
import { workloadKinds } from './stack-workloads.ts'

const stackKeys = (object: KubernetesObject | undefined): string[] => [stackOf(object) ?? []].flat()

/** Rolls each SiteStack out, and stops the sites of deleted stacks. All state is in the API, so any leader can continue. */
export function siteStackController(context: ControlContext): ControllerDefinition {
  const { informers, clock } = context
  const stacks = informers.of(siteStacks)
  const spaces = informers.indexed(namespaces, stackLabel, stackKeys)
  const all = (): string[] => stacks.list().map(keyOf)
  const byNamespace = (object: KubernetesObject): string[] => stackKeys(spaces.get(namespaceOf(object)))
  const renderers = new Map<string, StackRenderer>()

  function rendererOf(stack: SiteStack): StackRenderer {
    const known = renderers.get(nameOf(stack))
    const { uid, generation } = known?.stack.metadata ?? {}
    if (known && uid === stack.metadata.uid && generation === stack.metadata.generation) return known
    const errors = quarantine.run(stack, () => stackErrors(stack))
    if (errors instanceof SetAside) throw new StackError(errors.message)
    if (errors[0]) throw new StackError(`${errors[0].field}: ${errors[0].message}`)
    const renderer = new StackRenderer(stack)
    renderers.set(nameOf(stack), renderer)
    return renderer
  }

  return {
    name: 'site-stack-controller',
    watches: [
      watch(siteStacks, (stack) => [keyOf(stack)]),
      watch(sites, all),
      watchNodePlaces(all),
      watch(namespaces, stackKeys),
      reads(rolebindings),
      ...[helmCharts, secrets, pods, ...workloadKinds.map(({ ref }) => ref)].map((ref) =>
        watchMetadata(ref, byNamespace),
      ),
    ],
    async reconcile(name, writer) {
      const stack = stacks.get(name)
      const installed = spaces
        .byIndex(stackLabel, name)
        .filter((one) => boundSiteOf(one) !== undefined && !isDeleting(one))
        .sort(byCreation)
        .map((one) => new StackSite(context, writer, name, boundSiteOf(one)!, nameOf(one)))
      if (!stack || isDeleting(stack)) {
        renderers.delete(name)
        for (const site of installed) await site.stop()
        return undefined
      }
      await restartStrandedJobs(context, writer, controlNamespace(name))
      const advance = async () => new StackRollout(context, writer, stack, rendererOf(stack), installed).advance()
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
