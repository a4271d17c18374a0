import { isObject } from '../../object/json-value.ts'
import { invalid } from '../../object/status.ts'
import { FieldErrors } from '../../schema/validation/rule/field-error.ts'
import type { Target } from './target.ts'

/** Each entry of these lists is multiplied by defaults, by admission and by the work of a node. */
const podLists = { containers: 500, initContainers: 500, ephemeralContainers: 500, volumes: 1000 }

type Limit = [path: string[], maxItems: number]

const podSpecAt = (path: string): Limit[] =>
  Object.entries(podLists).map(([name, maxItems]) => [[...path.split('.'), name], maxItems])
const ofTemplate = podSpecAt('spec.template.spec')

/** By group, then by resource. */
const limits = new Map<string, Record<string, Limit[]>>([
  ['', { pods: podSpecAt('spec'), podtemplates: podSpecAt('template.spec'), replicationcontrollers: ofTemplate }],
  [
    'apps',
    {
      deployments: ofTemplate,
      replicasets: ofTemplate,
      daemonsets: ofTemplate,
      statefulsets: [...ofTemplate, [['spec', 'volumeClaimTemplates'], 100]],
    },
  ],
  ['batch', { jobs: ofTemplate, cronjobs: podSpecAt('spec.jobTemplate.spec.template.spec') }],
])

/**
 * Throws ApiError 422 for a pod or a template with too many containers or volumes, before any work is spent on them.
 * `object` may be a patch. A stored object may keep as many as it has, and controllers may create pods from it.
 */
export function checkListLengths({ definition, name, context }: Target, object: unknown, current?: object): void {
  const own = limits.get(definition.group)?.[definition.resource]
  if (!own || context.isTrusted) return
  for (const [path, maxItems] of own) {
    const length = lengthAt(object, path)
    if (length <= maxItems || length <= lengthAt(current, path)) continue
    const errors = new FieldErrors()
    errors.tooMany(path.join('.'), length, maxItems)
    throw invalid(definition, name, errors.causes)
  }
}

function lengthAt(object: unknown, path: string[]): number {
  let value = object
  for (const key of path) value = isObject(value) ? value[key] : undefined
  return Array.isArray(value) ? value.length : 0
}
