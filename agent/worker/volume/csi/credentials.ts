import type { Client } from '../../../../api/client/client.ts'
import { secrets } from '../../../../api/schema/generated/resources.ts'
import type { Pod, SecretReference } from '../../../../api/schema/generated/types/core-v1.ts'
import type { CSIDriverSpec } from '../../../../api/schema/generated/types/storage-v1.ts'
import { localObject } from '../driver/local-object.ts'
import type { ServiceAccountTokens } from '../driver/service-account-token.ts'

export async function secretsOf(client: Client, ref: SecretReference | undefined): Promise<Record<string, string>> {
  if (ref === undefined) return {}
  const secret = await localObject(client, secrets, ref.name ?? '', ref.namespace)
  if (secret === undefined) throw new Error(`secret "${ref.namespace}/${ref.name}" not found`)
  const entries = Object.entries((secret.data ?? {}) as Record<string, string>)
  return Object.fromEntries(entries.map(([key, value]) => [key, Buffer.from(value, 'base64').toString()]))
}

/** Service account tokens that let the driver act as the pod, if the CSIDriver requests any. */
export async function tokensOf(
  tokens: ServiceAccountTokens,
  pod: Pod,
  { tokenRequests = [] }: CSIDriverSpec,
): Promise<Record<string, string>> {
  if (tokenRequests.length === 0) return {}
  const issued = await Promise.all(
    tokenRequests.map(async (asked) => [asked.audience ?? '', await tokens.issue(pod, asked)]),
  )
  return { 'csi.storage.k8s.io/serviceAccount.tokens': JSON.stringify(Object.fromEntries(issued)) }
}
