import { ApiError, isReason } from '../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../api/object/object.ts'
import { replacedTokenAnnotation, replacementDigest } from '../../../api/object/token-secret.ts'
import { secrets as secretsRef, serviceaccounts } from '../../../api/schema/generated/resources.ts'
import type { TokenRequest } from '../../../api/schema/generated/types/authentication-v1.ts'
import type { Secret, ServiceAccount } from '../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../controller-runtime/context.ts'
import { type ControllerDefinition, watch, watchMetadata } from '../controller-runtime/controller.ts'
import { keyFor, keyOf, nameOf, namespaceOf, uidOf, withMetadata } from '../object/meta.ts'

const tokenType = 'kubernetes.io/service-account-token'
const nameAnnotation = 'kubernetes.io/service-account.name'
const uidAnnotation = 'kubernetes.io/service-account.uid'
/** The longest lifetime that can be requested: 136 years. The token is valid while its Secret exists. */
const expirationSeconds = 2 ** 32

function accountNameOf(secret: Secret): string | undefined {
  return secret.type === tokenType ? secret.metadata?.annotations?.[nameAnnotation] : undefined
}

/** The ServiceAccount that the Secret's annotation names, whatever the Secret's type. */
function accountKeysOf(secret: KubernetesObject): string[] {
  const name = secret.metadata?.annotations?.[nameAnnotation]
  return name === undefined ? [] : [keyFor(namespaceOf(secret), name)]
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64')
}

/** The `kid` of a JWT in base64. */
function keyIdOf(token: string): string {
  try {
    return String(JSON.parse(Buffer.from(atob(token).split('.')[0]!, 'base64url').toString()).kid)
  } catch {
    // Users may store any text as the token.
    return ''
  }
}

/**
 * Fills service account token Secrets with a long-lived token, and deletes them with their ServiceAccount.
 * Source: k8s.io/kubernetes/pkg/controller/serviceaccount/tokens_controller.go.
 */
export function serviceAccountTokenController(
  { client, informers }: ControlContext,
  clusterCaPem: string,
  isFormerKey?: (id: string) => boolean,
) {
  const secrets = informers.of(secretsRef)
  secrets.addIndex('account', accountKeysOf, { metadataOnly: true })
  const ofAccount = (account: ServiceAccount) => secrets.byIndex('account', keyOf(account)).map(keyOf)
  /** Reads the latest state, because the ServiceAccount may have been created just before its Secret. */
  const accountOf = async (secret: Secret): Promise<ServiceAccount | undefined> => {
    try {
      const account = await client.resource(serviceaccounts, namespaceOf(secret)).get(accountNameOf(secret)!)
      const uid = secret.metadata?.annotations?.[uidAnnotation]
      return uid === undefined || uid === '' || uid === uidOf(account) ? account : undefined
    } catch (error) {
      if (isReason(error, 'NotFound')) return undefined
      throw error
    }
  }
  const requestToken = async (account: ServiceAccount, secret: Secret): Promise<string> => {
    const boundObjectRef = { apiVersion: 'v1', kind: 'Secret', name: nameOf(secret), uid: uidOf(secret) }
    const request: TokenRequest = { spec: { audiences: [], expirationSeconds, boundObjectRef } }
    const accounts = client.resource(serviceaccounts, namespaceOf(secret))
    const { status } = await accounts.createSubresource<TokenRequest>(nameOf(account), 'token', request)
    return status!.token!
  }
  return {
    name: 'tokens-controller',
    watches: [
      watchMetadata(secretsRef, (secret) => (accountKeysOf(secret).length === 0 ? [] : [keyOf(secret)])),
      watch(serviceaccounts, ofAccount),
    ],
    async reconcile(key, writer) {
      const secret = secrets.get(key)
      if (!secret || accountNameOf(secret) === undefined) return undefined
      const { token, namespace, 'ca.crt': authority } = secret.data ?? {}
      const account = await accountOf(secret)
      if (!account) {
        await writer.delete(secretsRef, secret)
        return undefined
      }
      const isOutdated = token !== undefined && isFormerKey?.(keyIdOf(token))
      if (token && !isOutdated && namespace && authority === base64(clusterCaPem)) return undefined
      const data = {
        ...secret.data,
        'ca.crt': base64(clusterCaPem),
        namespace: namespace || base64(namespaceOf(secret)),
        token: (!isOutdated && token) || base64(await requestToken(account, secret)),
      }
      const annotations = {
        ...secret.metadata?.annotations,
        [uidAnnotation]: uidOf(account),
        ...(isOutdated && { [replacedTokenAnnotation]: replacementDigest(token, data.token) }),
      }
      try {
        await writer.update(secretsRef, { ...withMetadata(secret, { annotations }), data })
      } catch (error) {
        if (!(error instanceof ApiError) || error.reason !== 'Invalid') throw error
        writer.event(secret, 'Warning', 'FailedToken', `The token cannot be written to the Secret: ${error.message}`)
      }
      return undefined
    },
  } satisfies ControllerDefinition
}
