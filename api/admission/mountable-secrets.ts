import type { Container, EphemeralContainer, Pod, ServiceAccount } from '../schema/generated/types/core-v1.ts'

const annotation = 'kubernetes.io/enforce-mountable-secrets'
const yes = new Set(['1', 't', 'T', 'true', 'TRUE', 'True'])

/** Whether pods of the account may have no other secrets than those that it names. */
export function limitsSecrets({ metadata }: ServiceAccount): boolean {
  return yes.has(metadata?.annotations?.[annotation] ?? '')
}

/**
 * A message about the first Secret of a new pod that its service account does not list, if any. Upstream:
 * limitSecretReferences.
 */
export function unlistedSecret({ spec }: Pod, account: ServiceAccount): string | undefined {
  const { initContainers = [], containers = [], volumes = [], imagePullSecrets = [] } = spec ?? {}
  const allowed = namesOf(account.secrets)
  const name = account.metadata!.name!
  const volume = volumes.find(({ secret }) => secret && !allowed.has(secret.secretName))?.secret
  if (volume) return `volume with secret.secretName="${volume.secretName}" ${notNamed(name)}`
  const found =
    unlistedContainerSecret('init container', initContainers, account) ??
    unlistedContainerSecret('container', containers, account)
  if (found !== undefined) return found
  const pullSecrets = namesOf(account.imagePullSecrets)
  const i = imagePullSecrets.findIndex((one) => !pullSecrets.has(one.name))
  if (i < 0) return undefined
  const why = `is not allowed because service account ${name} does not reference that imagePullSecret`
  return `imagePullSecrets[${i}].name="${imagePullSecrets[i]!.name}" ${why}`
}

/** The same check for these containers only. Upstream: limitEphemeralContainerSecretReferences. */
export function unlistedContainerSecret(
  what: string,
  containers: readonly (Container | EphemeralContainer)[],
  account: ServiceAccount,
): string | undefined {
  const allowed = namesOf(account.secrets)
  const refusal = (how: string, secret: string | undefined) =>
    `${how} referencing secret.secretName="${secret}" ${notNamed(account.metadata!.name!)}`
  for (const { name, env = [], envFrom = [] } of containers) {
    for (const { name: variable, valueFrom } of env) {
      const ref = valueFrom?.secretKeyRef
      if (ref && !allowed.has(ref.name)) return refusal(`${what} ${name} with envVar ${variable}`, ref.name)
    }
    const from = envFrom.find(({ secretRef }) => secretRef && !allowed.has(secretRef.name))
    if (from) return refusal(`${what} ${name} with envFrom`, from.secretRef!.name)
  }
  return undefined
}

const notNamed = (account: string) => `is not allowed because service account ${account} does not reference that secret`

const namesOf = (refs: readonly { name?: string }[] = []) => new Set(refs.map(({ name }) => name))
