import type { ObjectMeta } from '../../../../../api/schema/generated/types/meta-v1.ts'
import type { Project } from '../file/project.ts'
import { type Plan, projectLabel, serviceLabel, type TargetNode } from '../model/plan.ts'
import type { Setting } from './setting.ts'

/** What the conversion of one service works with. */
export interface ServiceContext {
  project: Project
  node: TargetNode
  root: Setting
  /** The plan so far. Conversions add PVCs and external objects to it. */
  plan: Plan
  /** The service's name in Kubernetes. */
  name: string
  service: Setting
}

export function metadataOf({ plan: { namespace }, name }: ServiceContext, suffix = ''): ObjectMeta {
  return { name: name + suffix, namespace, labels: { [projectLabel]: namespace, [serviceLabel]: name } }
}

/** Finds the top-level volume, network, secret or config that `user` refers to. */
export function definitionOf(root: Setting, section: string, name: string, user: Setting): Setting {
  const definition = root.get(section).get(name)
  if (definition.tree === undefined && !(section === 'networks' && name === 'default'))
    user.fail(`${name} is not defined; add it to the top-level key ${section}`)
  definition.get('labels').note('these labels are not copied')
  return definition
}

/** Reads `name` and `external`, including the older form `external: { name }`. */
export function identityOf(definition: Setting, key: string): { name: string; isExternal: boolean } {
  const external = definition.get('external')
  const name = definition.get('name').text() ?? key
  if (external.tree instanceof Map) return { name: external.get('name').text() ?? name, isExternal: true }
  return { name, isExternal: external.flag() ?? false }
}
