import type { ApiObject } from '../../object/object.ts'
import { notFound } from '../../object/status.ts'
import type { AdmissionRequest } from '../admission.ts'
import type { Registry } from '../registry.ts'
import type { Target } from './target.ts'

/** POST to a subresource that takes an object of another kind: binding, eviction, token. Answers with an object. */
export type SubresourceAction = (registry: Registry, target: Target, body: ApiObject) => Promise<ApiObject>

/** Asks whoever sees all of what is done, beside the object itself. Throws ApiError. */
export async function admitOther(
  registry: Registry,
  { definition, namespace, name, context }: Target,
  asked: Pick<AdmissionRequest, 'operation' | 'subresource' | 'object' | 'kind'>,
): Promise<void> {
  const draft = { preconditions: [], changes: [] }
  const request = { ...asked, definition, namespace, name, current: undefined, context, view: registry.view(), draft }
  await registry.admission.mutate(request)
  await registry.admission.validate(request)
}

/** By `<group>/<resource>/<subresource>`. */
export class SubresourceActions {
  #actions = new Map<string, SubresourceAction>()

  add(group: string, resource: string, subresource: string, action: SubresourceAction): this {
    this.#actions.set(`${group}/${resource}/${subresource}`, action)
    return this
  }

  find(group: string, resource: string, subresource: string): SubresourceAction | undefined {
    return this.#actions.get(`${group}/${resource}/${subresource}`)
  }

  /** Throws NotFound for a subresource that has no such action. */
  async run(registry: Registry, target: Target, subresource: string, body: ApiObject): Promise<ApiObject> {
    const { definition } = target
    const action = this.find(definition.group, definition.resource, subresource)
    if (!action) throw notFound({ ...definition, resource: `${definition.resource}/${subresource}` }, target.name)
    const { group, version, kind } = definition.subresources.find((candidate) => candidate.name === subresource)!
    await admitOther(registry, target, {
      operation: 'CREATE',
      subresource,
      object: body,
      kind: { group, version, kind },
    })
    return await action(registry, target, body)
  }
}
