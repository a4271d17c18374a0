/** The Job of a HelmChart, and the objects that it needs. The Job and its ServiceAccount have the same names as in k3s. */

import { clusterrolebindings, rolebindings } from '../../../../api/schema/generated/resources.ts'
import type { Job } from '../../../../api/schema/generated/types/batch-v1.ts'
import type { PodSpec, Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ObjectMeta } from '../../../../api/schema/generated/types/meta-v1.ts'
import type { RoleBinding } from '../../../../api/schema/generated/types/rbac-v1.ts'
import { controllerReference, nameOf } from '../../../control/object/meta.ts'
import type { ResourceRef } from '../../../control/object/types.ts'
import { helmImageName } from '../../../worker/oci/helm-image.ts'
import { jobName, secretName } from './names.ts'
import type { JobInputs } from './request.ts'
import { accountName, chartLabel, type HelmChart, helmCharts, helmNodeLabel, trustedNamespace } from './shared/kind.ts'

export const inputsLabel = 'skein.local/helm-inputs'
export const requestLabel = 'skein.local/helm-request'

export function ownedMetadata(chart: HelmChart, name: string, labels = {}): ObjectMeta {
  const ownerReferences = [controllerReference(helmCharts, chart)]
  return {
    name,
    namespace: chart.metadata.namespace,
    labels: { [chartLabel]: nameOf(chart), ...labels },
    ownerReferences,
  }
}

/** Has no owner, because a ClusterRoleBinding cannot belong to a namespaced object. The controller deletes it. */
export function bindingOf(namespace: string, chart: string): { ref: ResourceRef<RoleBinding>; object: RoleBinding } {
  const isTrusted = namespace === trustedNamespace
  const object = {
    metadata: { name: `skein:helm:${chart}`, ...(!isTrusted && { namespace }), labels: { [chartLabel]: chart } },
    roleRef: {
      apiGroup: 'rbac.authorization.k8s.io',
      kind: 'ClusterRole',
      name: isTrusted ? 'cluster-admin' : 'admin',
    },
    subjects: [{ kind: 'ServiceAccount', namespace, name: accountName(chart) }],
  }
  return { ref: (isTrusted ? clusterrolebindings : rolebindings) as ResourceRef<RoleBinding>, object }
}

/** A proxy is part of the node's network position, and its URL may contain a password, so tenants do not get it. */
export function inputSecret(chart: HelmChart, { request, files }: JobInputs, env: NodeJS.ProcessEnv): Secret {
  const names = chart.metadata.namespace === trustedNamespace ? Object.keys(env) : []
  const pullEnvironment = names
    .filter((name) => /^(https?|no)_proxy$/i.test(name))
    .map((name) => `${name}=${env[name]}`)
  const text = JSON.stringify({ ...request, pullEnvironment })
  return {
    metadata: ownedMetadata(chart, secretName(nameOf(chart))),
    data: { ...files, 'request.json': Buffer.from(text).toString('base64') },
  }
}

const bootstrapSettings: Partial<PodSpec> = {
  hostNetwork: true,
  tolerations: [
    'node.kubernetes.io/not-ready',
    'node.kubernetes.io/network-unavailable',
    'node.cloudprovider.kubernetes.io/uninitialized',
    'node-role.kubernetes.io/control-plane',
    'CriticalAddonsOnly',
  ].map((key) => ({ key, operator: 'Exists' })),
}

/** By default its pod meets the Pod Security Standard `restricted`. */
export function jobOf(chart: HelmChart, { request, fullHash }: JobInputs): Job {
  const { spec = {}, metadata } = chart
  const name = nameOf(chart)
  const pod: PodSpec = {
    // Retries keep the downloaded chart.
    restartPolicy: 'OnFailure',
    serviceAccountName: accountName(name),
    automountServiceAccountToken: true,
    enableServiceLinks: false,
    nodeSelector: { [helmNodeLabel]: 'true' },
    securityContext: spec.podSecurityContext ?? { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
    containers: [
      {
        name: 'helm',
        image: helmImageName,
        // After an upgrade, the node has another image under this name.
        imagePullPolicy: 'Always',
        args: ['/inputs'],
        securityContext: spec.securityContext ?? {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ['ALL'] },
        },
        volumeMounts: [
          { name: 'inputs', mountPath: '/inputs' },
          { name: 'tmp', mountPath: '/tmp' },
        ],
      },
    ],
    volumes: [
      { name: 'inputs', secret: { secretName: secretName(name) } },
      { name: 'tmp', emptyDir: { sizeLimit: '1Gi' } },
    ],
    ...(spec.bootstrap && metadata.namespace === trustedNamespace && bootstrapSettings),
  }
  const labels = { [inputsLabel]: request.hash, [requestLabel]: fullHash }
  return structuredClone({
    metadata: ownedMetadata(chart, jobName(request.uninstall ? 'delete' : 'install', name), labels),
    spec: {
      // Until its inputs and permissions exist.
      suspend: true,
      backoffLimit: spec.backOffLimit ?? 1000,
      template: { metadata: { labels: { [chartLabel]: name } }, spec: pod },
    },
  })
}
