/** Finds the Middlewares and TLSOptions that routes name. */
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { namespaces } from '../../../../../api/schema/generated/resources.ts'
import type { Fields } from '../../../../framework/fields/fields.ts'
import { attempt, checkedText, MissingObject, quoted, ValidationError } from '../model/checks.ts'
import type { Sources } from '../model/sources.ts'
import { closedByCompose, type TraefikObject } from '../model/traefik-kinds.ts'

export interface Reference {
  /** A plain name, or `NAMESPACE-NAME@kubernetescrd`. */
  name: string
  namespace?: string
}

export const referenceIn = (fields: Fields): Reference => ({
  name: fields.required('name'),
  namespace: fields.text('namespace'),
})

/** These Middlewares hold no secret and lead to no other host, so every namespace may use them. */
export function isPublic({ kind, spec }: TraefikObject): boolean {
  return kind === 'Middleware' && ['redirectScheme', 'compress'].includes(Object.keys(spec ?? {}).join())
}

/** Namespaces and names both contain hyphens, so a qualified name can stand for several keys. */
function keysOf({ name, namespace }: Reference, own: string, { objects }: Sources): string[] {
  const [qualified = '', provider] = checkedText(name, 340).split('@')
  if (provider === undefined) return [`${namespace ?? own}/${name}`]
  if (name === closedByCompose)
    throw new ValidationError('skein up cannot reproduce this Traefik router: skein up --print shows the reason')
  if (provider !== 'kubernetescrd')
    throw new ValidationError(
      `${quoted(name)} is not a Kubernetes object: create one, and name it as NAMESPACE-NAME@kubernetescrd`,
    )
  return [...qualified.matchAll(/[-_]/g)].flatMap(({ index }) => {
    const start = qualified.slice(0, index)
    return start === own || objects.get(namespaces, start) ? `${start}/${qualified.slice(index + 1)}` : []
  })
}

export const findIn = (
  kinds: ResourceRef<TraefikObject>[],
  key: string,
  { objects }: Sources,
): TraefikObject | undefined => kinds.map((kind) => objects.get(kind, key)).find(Boolean)

/** @param own the namespace of the object that has the reference */
export function resolve(
  kinds: ResourceRef<TraefikObject>[],
  reference: Reference,
  own: string,
  sources: Sources,
): TraefikObject {
  const keys = keysOf(reference, own, sources)
  const refusalOf = (key: string) => attempt(() => sources.upstreams.checkGranted(own, key))
  const usable = keys.flatMap((key) => {
    const found = findIn(kinds, key, sources)
    // With several keys, a stranger's public Middleware could stand in for a missing access rule.
    return found && (!refusalOf(key) || (keys.length === 1 && isPublic(found))) ? found : []
  })
  if (usable.length > 1)
    throw new ValidationError(`${quoted(reference.name)} names objects of several namespaces: rename one`)
  if (usable[0]) return usable[0]
  if (keys.length > 0 && keys.every(refusalOf)) throw refusalOf(keys.at(-1)!)
  throw new MissingObject(kinds[0]!.kind, quoted(reference.name))
}
