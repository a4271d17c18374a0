import { podTokenSeconds } from '../auth/token-request.ts'
import { isObject } from '../object/json-value.ts'
import { forbidden } from '../object/status.ts'
import type { AdmissionPlugin } from '../resource/admission.ts'
import type { ClusterView } from '../resource/definition.ts'
import type { Container, Pod, ServiceAccount, Volume } from '../schema/generated/types/core-v1.ts'
import { createdPod } from './created-pod.ts'
import { limitsSecrets, unlistedContainerSecret, unlistedSecret } from './mountable-secrets.ts'

const accounts = { group: '', resource: 'serviceaccounts' }
const mountPath = '/var/run/secrets/kubernetes.io/serviceaccount'
const mirrorAnnotation = 'kubernetes.io/config.mirror'
/** How often a namespace that was just created is looked at for its default account, which a controller makes. */
const attempts = 10
const attemptDelayMs = 150

/** Gives pods their service account, and its token as a projected volume. Upstream: plugin/pkg/admission/serviceaccount. */
export const serviceAccountAdmission: AdmissionPlugin = {
  name: 'ServiceAccount',
  async mutate(request) {
    const { definition, view, namespace, name } = request
    const pod = createdPod(request)
    if (!pod?.spec || isMirror(pod)) return
    pod.spec.serviceAccountName ||= 'default'
    pod.spec.serviceAccount = pod.spec.serviceAccountName
    const account = await findAccount(view, namespace, pod.spec.serviceAccountName)
    if (!account) {
      const missing = `${namespace}/${pod.spec.serviceAccountName}`
      throw forbidden(
        definition,
        name,
        `error looking up service account ${missing}: serviceaccount "${pod.spec.serviceAccountName}" not found`,
      )
    }
    if (pod.spec.automountServiceAccountToken ?? account.automountServiceAccountToken ?? true) mountToken(pod)
    if (!pod.spec.imagePullSecrets?.length && account.imagePullSecrets?.length) {
      pod.spec.imagePullSecrets = account.imagePullSecrets
    }
  },
  validate(request) {
    const { definition, subresource, object, view, namespace, name } = request
    const isDebugged =
      definition.resource === 'pods' && definition.group === '' && subresource === 'ephemeralcontainers'
    const pod = isDebugged ? (object as Pod | undefined) : createdPod(request)
    const misused = pod && !isDebugged && isMirror(pod) ? foreignToMirrors(pod) : undefined
    if (misused !== undefined) throw forbidden(definition, name, `a mirror pod may not ${misused}`)
    const account = pod?.spec?.serviceAccountName && view.get(accounts, namespace, pod.spec.serviceAccountName)?.object
    if (!account || !limitsSecrets(account as ServiceAccount)) return
    const found = isDebugged
      ? unlistedContainerSecret('ephemeral container', pod.spec!.ephemeralContainers ?? [], account as ServiceAccount)
      : unlistedSecret(pod, account as ServiceAccount)
    if (found !== undefined) throw forbidden(definition, name, found)
  },
}

const isMirror = ({ metadata }: Pod) => metadata?.annotations?.[mirrorAnnotation] !== undefined

/** What shows a pod of a node's own folder has nothing of the cluster: else its mark would be a way past accounts. */
function foreignToMirrors({ spec }: Pod): string | undefined {
  if (spec?.serviceAccountName) return 'reference service accounts'
  return namesSecret(spec) ? 'reference secrets' : undefined
}

/** By the names of fields, which all have the word: `secretName`, `nodePublishSecretRef`, `imagePullSecrets`. */
function namesSecret(value: unknown): boolean {
  if (Array.isArray(value)) return value.some(namesSecret)
  if (!isObject(value)) return false
  return Object.entries(value).some(([name, inner]) => /secret/i.test(name) || namesSecret(inner))
}

async function findAccount(view: ClusterView, namespace: string, name: string): Promise<ServiceAccount | undefined> {
  for (let attempt = 0; ; attempt++) {
    const found = view.get(accounts, namespace, name)
    if (found) return found.object as unknown as ServiceAccount
    if (name !== 'default' || attempt >= attempts) return undefined
    await new Promise((resolve) => setTimeout(resolve, attemptDelayMs))
  }
}

function mountToken(pod: Pod): void {
  const spec = pod.spec!
  const containers = [...(spec.initContainers ?? []), ...(spec.containers ?? [])]
  const without = containers.filter(
    (container) => !container.volumeMounts?.some((mount) => mount.mountPath === mountPath),
  )
  if (without.length === 0) return
  const name = `kube-api-access-${crypto.randomUUID().slice(0, 5)}`
  for (const container of without) mount(container, name)
  spec.volumes = [...(spec.volumes ?? []), tokenVolume(name)]
}

function mount(container: Container, name: string): void {
  container.volumeMounts = [...(container.volumeMounts ?? []), { name, readOnly: true, mountPath }]
}

function tokenVolume(name: string): Volume {
  return {
    name,
    projected: {
      defaultMode: 0o644,
      sources: [
        { serviceAccountToken: { expirationSeconds: podTokenSeconds, path: 'token' } },
        { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
        {
          downwardAPI: {
            items: [{ path: 'namespace', fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } }],
          },
        },
      ],
    },
  }
}
