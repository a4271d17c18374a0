import { approvesCrds } from '../../../../../api/admission/chart-author.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { shortened } from '../../../../../api/object/short-text.ts'
import { authorAnnotation } from '../../../../../api/object/user.ts'
import * as builtIn from '../../../../../api/schema/generated/resources.ts'
import type { CustomResourceDefinition } from '../../../../../api/schema/generated/types/apiextensions-v1.ts'
import type { Secret } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isEstablished } from '../../../../control/controller-runtime/built-in-crd.ts'
import type { ControlContext } from '../../../../control/controller-runtime/context.ts'
import { messageOf, type Writer } from '../../../../control/controller-runtime/writer.ts'
import { isEquivalent } from '../../../../control/object/equal.ts'
import { keyFor, nameOf } from '../../../../control/object/meta.ts'
import { SetAside } from '../../../../framework/object-work/budget.ts'
import { quarantine } from '../../../../framework/object-work/quarantine.ts'
import { authorRefusal } from '../../../applications/helm/index.ts'
import { controlNamespace, crdRole, type SiteStack, StackError, stackLabel, stackOf } from '../shared/stack.ts'
import { ProviderSecret, providerSecretName } from './provider-secret.ts'
import { pullChart } from './pull.ts'
import { crdsOfChart, crdsOfManifests, unpackChart } from './read.ts'

const { clusterroles, customresourcedefinitions, secrets } = builtIn
/** The role for such a CRD would give access to a built-in kind. */
const reservedGroups = new Set(['skein.local', ...(Object.values(builtIn) as ResourceRef[]).map(({ group }) => group)])
const verbs = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete']
const rereadMs = 60_000

export const approvalAdvice = (stack: string): string =>
  `a cluster administrator must review the SiteStack, and run kubectl annotate --overwrite sitestack ${stack} ${authorAnnotation}=me`

export interface CrdProgress {
  /** No site may be updated yet. */
  isWaiting?: boolean
  /** For the stack's status. */
  note?: string
}

const schemasOf = ({ spec }: CustomResourceDefinition): unknown =>
  Array.isArray(spec?.versions) && spec.versions.map((version) => [version?.name, version?.schema])

/** Creates the missing CRDs of one generation of a stack. It never changes or deletes a CRD. */
export class StackCrds {
  #wanted: CustomResourceDefinition[] | undefined
  #failure: { note: string; retryAtMs: number } | undefined
  readonly #providerSecret: ProviderSecret

  constructor(private readonly context: ControlContext) {
    this.#providerSecret = new ProviderSecret(context)
  }

  /** Throws StackError or the API's refusal if a CRD cannot be created. */
  async install(stack: SiteStack, writer: Writer): Promise<CrdProgress> {
    const name = nameOf(stack)
    const refusal = approvesCrds(stack) ? await authorRefusal(this.context, stack) : approvalAdvice(name)
    const { ref, pullSecret = '' } = stack.spec.chart ?? {}
    const usesProvider = ref !== undefined && pullSecret === providerSecretName
    // The node's login becomes readable in the stack's namespace.
    if (refusal && usesProvider) return { note: `the Secret ${pullSecret} is not renewed: ${refusal}` }
    // Other users must not make the leader connect to an address of their choice.
    if (refusal && stack.spec.chart) return {}
    const { secret, problem } = usesProvider
      ? await this.#providerSecret.renew(controlNamespace(name), ref, writer)
      : { secret: this.context.informers.of(secrets).get(keyFor(controlNamespace(name), pullSecret)) }
    await this.#load(stack, secret)
    // Helm may reach a registry that the leader cannot, and most charts have no CRDs.
    if (!this.#wanted) return { note: problem ?? this.#failure!.note }
    const progress = await createCrds(this.context, writer, name, this.#wanted, refusal)
    return progress.isWaiting ? progress : { note: problem ?? progress.note }
  }

  async #load(stack: SiteStack, secret: Secret | undefined): Promise<void> {
    const { clock } = this.context
    if (this.#wanted || (this.#failure && clock.monotonicMs() < this.#failure.retryAtMs)) return
    try {
      this.#wanted = [...Map.groupBy(await this.#read(stack, secret), nameOf).values()].map(([first]) => first!)
    } catch (error) {
      const note = `the chart's CRDs, if it has any, are not installed: ${shortened(messageOf(error), 400)}`
      this.#failure = { note, retryAtMs: clock.monotonicMs() + rereadMs }
    }
  }

  async #read(stack: SiteStack, secret: Secret | undefined): Promise<CustomResourceDefinition[]> {
    const { chart, manifests = '' } = stack.spec
    if (!chart) return crdsOfManifests(Buffer.from(manifests))
    const files = await unpackChart(
      chart.content ? Buffer.from(chart.content, 'base64') : await pullChart(chart, secret),
    )
    const crds = quarantine.run(stack, () => crdsOfChart(files, [chart.values]))
    if (crds instanceof SetAside) throw new Error(crds.message)
    return crds
  }
}

/** Creates those that are missing, unless there is a `refusal`. Throws StackError or the API's refusal. */
export async function createCrds(
  context: ControlContext,
  writer: Writer,
  stack: string,
  wanted: readonly CustomResourceDefinition[],
  refusal?: string,
): Promise<CrdProgress> {
  const own: CustomResourceDefinition[] = []
  let note: string | undefined
  for (const crd of wanted) {
    const stored = context.informers.of(customresourcedefinitions).get(nameOf(crd))
    if (!stored && refusal) throw new StackError(`the CRD ${nameOf(crd)} is not installed: ${refusal}`)
    const present = stored ?? (await writer.create(customresourcedefinitions, newCrd(stack, crd)))
    if (stackOf(present) === stack) own.push(present)
    if (!isEquivalent(schemasOf(present), schemasOf(crd)))
      note ??= `the installed CRD ${nameOf(crd)} differs from the stack's: to replace it, use kubectl apply --server-side`
  }
  if (!refusal) await grant(context, writer, stack, own)
  const pending = own.find((crd) => !isEstablished(crd))
  if (!pending) return { note }
  const conflict = pending.status?.conditions?.find(
    ({ type, status }) => type === 'NamesAccepted' && status === 'False',
  )
  if (conflict) throw new StackError(`the CRD ${nameOf(pending)} needs other names: ${conflict.message}`)
  return { isWaiting: true, note: `the CRD ${nameOf(pending)} is not established yet` }
}

/** Rules are only added, because Helm must still delete the objects of a CRD that a new version drops. */
async function grant(
  context: ControlContext,
  writer: Writer,
  stack: string,
  crds: CustomResourceDefinition[],
): Promise<void> {
  const name = crdRole(stack)
  const role = context.informers.of(clusterroles).get(name)
  const added = crds
    .filter(({ spec }) => spec.scope === 'Namespaced')
    .map(({ spec }) => ({ apiGroups: [spec.group], resources: [spec.names.plural], verbs }))
    .filter((rule) => !role?.rules?.some((one) => isEquivalent(one, rule)))
  if (added.length === 0) return
  if (!role) await writer.create(clusterroles, { metadata: { name, labels: { [stackLabel]: stack } }, rules: added })
  else if (stackOf(role) !== stack) throw new StackError(`another ClusterRole is named ${name}: delete it`)
  else await writer.update(clusterroles, { ...role, rules: [...(role.rules ?? []), ...added] })
}

/** Without owner references, with which the garbage collector would delete it. */
function newCrd(
  stack: string,
  { apiVersion, kind, metadata, spec }: CustomResourceDefinition,
): CustomResourceDefinition {
  const { name, labels, annotations } = metadata!
  if (!spec?.group || reservedGroups.has(spec.group))
    throw new StackError(`the CRD ${name} needs a spec.group that is not built in`)
  return structuredClone({
    apiVersion,
    kind,
    metadata: { name, annotations, labels: { ...labels, [stackLabel]: stack } },
    spec,
  })
}
