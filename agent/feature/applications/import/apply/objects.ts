import type { ApiObject } from '../../../../../api/object/object.ts'
import { backoffMs } from '../../../../../mesh/clock/backoff.ts'
import { type Api, isRefusal, Refusal } from '../model/api.ts'
import { at, collectionPath, importedAnnotation, isFinishedJob, pathOf } from '../model/item.ts'
import { isMerged, type Step } from '../model/plan.ts'

const retries = { firstMs: 50, maxMs: 2000 }
const maxAttempts = 8

/** Writes the plan's objects. Each method can be repeated after an interruption at any request. */
export class ObjectWriter {
  readonly #bySourceUid: Map<unknown, Step>
  /** Types that failed despite retries. Their other objects get one attempt each. */
  readonly #failingTypes = new Set<string>()

  constructor(
    private readonly api: Api,
    steps: readonly Step[],
  ) {
    this.#bySourceUid = new Map(steps.map((step) => [step.source.metadata.uid, step]))
  }

  async write(step: Step): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#write(step)
      } catch (error) {
        // A new CRD, ServiceCIDR or ServiceAccount takes a moment to have effect.
        const isEarly = isRefusal(error, 403, 404, 429, 500, 503) || (step.type === 'services' && isRefusal(error, 422))
        if (attempt === maxAttempts) this.#failingTypes.add(step.type)
        if (!isEarly || this.#failingTypes.has(step.type)) throw error
        await Bun.sleep(backoffMs(retries, attempt))
      }
    }
  }

  /** The imported owners of an object. A reference to any other UID would make the garbage collector delete the object. */
  ownersOf({ source }: Step): Step[] {
    return (source.metadata.ownerReferences ?? []).flatMap(({ uid }) => this.#bySourceUid.get(uid) ?? [])
  }

  /** Adds the references to owners that were created after the object. */
  async link(step: Step): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const current = await this.api.find(pathOf(step))
      if (!current || !this.#isImported(step, current)) return
      const { ownerReferences = [], resourceVersion } = current.metadata
      const missing = this.#references(step).filter(
        ({ uid, controller }) =>
          !ownerReferences.some((other) => other.uid === uid || (controller && other.controller)),
      )
      const metadata = { resourceVersion, ownerReferences: [...ownerReferences, ...missing] }
      try {
        if (missing.length > 0) await this.api.request('PATCH', pathOf(step), { metadata })
        return
      } catch (error) {
        if (!isRefusal(error, 409) || attempt === maxAttempts) throw error
      }
    }
  }

  #references({ source }: Step) {
    return (source.metadata.ownerReferences ?? []).flatMap((reference) => {
      const owner = this.#bySourceUid.get(reference.uid)?.present?.metadata
      return owner && !owner.deletionTimestamp ? [{ ...reference, name: owner.name!, uid: owner.uid! }] : []
    })
  }

  #isImported({ object }: Step, { metadata }: ApiObject): boolean {
    return metadata.annotations?.[importedAnnotation] === object.metadata.annotations?.[importedAnnotation]
  }

  async #write(step: Step): Promise<void> {
    const { object, source, type } = step
    // Without the status subresource, a custom resource's status is an ordinary field.
    const status = step.stage === 'custom resources' ? source.status : undefined
    const body = { ...object, status, metadata: { ...object.metadata, ownerReferences: this.#references(step) } }
    step.present ??= await this.api
      .request('POST', collectionPath(step), body)
      .catch(
        async (error) => (error instanceof Refusal && (await this.api.find(pathOf(step)))) || Promise.reject(error),
      )
    const present = step.present!
    if (type === 'nodes' || !this.#isImported(step, present)) {
      if (isMerged(step)) return this.#merge(step, present)
      throw new Refusal({ code: 409, text: '{"message":"something else created it during the import"}' })
    }
    if (status) await this.#patch(step, { status }, '/status')
    const isFinished = type === 'jobs.batch' && isFinishedJob(source)
    if (isFinished && !isFinishedJob(present))
      await this.api.request('PATCH', `${pathOf(step)}/status`, { status: source.status })
    if (isFinished) await this.#patch(step, { spec: { suspend: source.spec!.suspend ?? false } })
    // Otherwise the import would own every field, and the next server-side apply by Helm or Flux would conflict with it.
    const managedFields = source.metadata.managedFields?.filter(
      (entry) => at(entry, 'apiVersion') === source.apiVersion,
    )
    if (managedFields?.length) await this.#patch(step, { metadata: { managedFields } })
  }

  /** The kind may have no such subresource, and a finished Job may expire at once. */
  async #patch(step: Step, patch: object, subresource = ''): Promise<void> {
    await this.api
      .request('PATCH', pathOf(step) + subresource, patch)
      .catch((error) => isRefusal(error, 404) || Promise.reject(error))
  }

  /** Values that the object has in Skein win. */
  async #merge(step: Step, present: ApiObject): Promise<void> {
    const absentIn = (current: object = {}, wanted: object = {}) =>
      Object.fromEntries(Object.entries(wanted).filter(([key]) => !(key in current) && key !== importedAnnotation))
    const { metadata, imagePullSecrets, automountServiceAccountToken } = step.object
    await this.api.request('PATCH', pathOf(step), {
      ...absentIn(present, { imagePullSecrets, automountServiceAccountToken }),
      metadata: {
        labels: absentIn(present.metadata.labels, metadata.labels),
        annotations: absentIn(present.metadata.annotations, metadata.annotations),
      },
    })
  }
}
