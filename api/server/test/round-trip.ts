import { hostClaimsAnnotation } from '../../object/host-claims.ts'
import type { JsonObject } from '../../object/json-value.ts'
import type { ObjectMeta } from '../../schema/generated/types/meta-v1.ts'
import { claimsAnnotation } from '../../schema/service/port-claims.ts'
import { removeObject, type SendRequest } from './admin-connection.ts'

type Stored = JsonObject & { metadata: ObjectMeta }

const yaml = 'application/yaml'

/** What every object gets anew. */
const own = new Set(['uid', 'creationTimestamp', 'resourceVersion', 'managedFields'])
const claimRecords = new Set([claimsAnnotation, hostClaimsAnnotation])

const lasting = ({ metadata, status, ...object }: Stored): object => ({
  ...object,
  status: { ...(status as JsonObject), lastPhaseTransitionTime: undefined },
  metadata: {
    ...Object.fromEntries(Object.entries(metadata).filter(([name]) => !own.has(name))),
    annotations: Object.entries(metadata.annotations ?? {})
      .filter(([name]) => !claimRecords.has(name))
      .sort(),
  },
})

/** Upstream's words where a list has the same key twice, or none: that can be created, and not be applied. */
const unmergeable = 'failed to create typed patch object'

/** One step that did not give the object as it was; `got` is a refusal's message, or the object. */
export interface Fault {
  step: string
  wanted: object
  got: unknown
}

/**
 * Creates the object, writes it back as it was read, by PUT and by server-side apply, and makes it again from its own YAML.
 * Resolves with what did not go well; with undefined when the object was refused at first. Leaves nothing behind.
 */
export async function roundTrip(ask: SendRequest, collection: string, object: object): Promise<Fault[] | undefined> {
  const created = await ask('POST', collection, JSON.stringify(object))
  if (created.status !== 201) return undefined
  const made: Stored = JSON.parse(created.body)
  const path = `${collection}/${encodeURIComponent(made.metadata.name!)}`
  const faults: Fault[] = []
  const expectSame = ({ status, body }: { status: number; body: string }, step: string, seen = lasting) => {
    const answer = JSON.parse(body)
    const got: unknown = status < 300 ? seen(answer) : answer.message
    if (!Bun.deepEquals(got, seen(made))) faults.push({ step, wanted: seen(made), got })
  }
  const whole = (one: Stored): object => one
  expectSame(await ask('GET', path), 'read', whole)
  // Not even its resourceVersion changes.
  expectSame(await ask('PUT', path, created.body), 'written back', whole)
  const { managedFields: _, resourceVersion: __, ...metadata } = made.metadata
  const applying = `${path}?fieldManager=somebody&force=true`
  const applied = JSON.stringify({ ...made, metadata })
  const answer = await ask('PATCH', applying, applied, 'application/apply-patch+yaml')
  if (!answer.body.includes(unmergeable)) expectSame(answer, 'applied')
  const text = (await ask('GET', path, undefined, yaml)).body.replace(/^ {2}resourceVersion: .*\n/m, '')
  const remove = async () => {
    const refusals = await removeObject(ask, path)
    if (refusals.length > 0) faults.push({ step: 'deleted', wanted: [], got: refusals })
  }
  await remove()
  // A Job finds its pods by its own uid, and another cannot have that.
  if (made.kind === 'Job') return faults
  expectSame(await ask('POST', collection, text, yaml), 'made again')
  await remove()
  return faults
}
