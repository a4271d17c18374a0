import { isObject } from '../../../../../api/object/json-value.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { objectKey } from '../../../../../api/resource/cache/key.ts'
import { configmaps, secrets } from '../../../../../api/schema/generated/resources.ts'
import type { Deployment } from '../../../../../api/schema/generated/types/apps-v1.ts'

const configMapFields = new Set(['configMap', 'configMapRef', 'configMapKeyRef'])
const secretFields = new Set(['secret', 'secretRef', 'secretKeyRef', 'imagePullSecrets', 'nodePublishSecretRef'])

/** The keys of the ConfigMaps and Secrets that a Deployment's pods use. */
export function dependenciesOf(object: ApiObject): Set<string> {
  const { namespace = '' } = object.metadata
  const keys = new Set<string>()
  const visit = (field: string, value: unknown): void => {
    if (Array.isArray(value)) for (const item of value) visit(field, item)
    else if (!isObject(value)) return
    else if (configMapFields.has(field)) keys.add(objectKey(configmaps, namespace, String(value.name)))
    else if (secretFields.has(field)) keys.add(objectKey(secrets, namespace, String(value.secretName ?? value.name)))
    else for (const [name, inner] of Object.entries(value)) visit(name, inner)
  }
  visit('spec', (object as Deployment).spec?.template.spec)
  return keys
}
