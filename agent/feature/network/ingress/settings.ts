import type { ObjectCheck } from '../../../../api/object/object-check.ts'
import {
  configmaps,
  ingresses,
  namespaces,
  nodes,
  secrets,
  services,
} from '../../../../api/schema/generated/resources.ts'
import type { ConfigMap, Secret, Service } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Ingress } from '../../../../api/schema/generated/types/networking-v1.ts'
import { isForIngressController } from '../../../../api/schema/warning/ingress-access.ts'
import { settingsNamespace } from '../../../framework/settings.ts'
import { metadataSettings, warningAbout } from '../../../framework/settings-checks.ts'
import type { ClusterFacts, Declaration } from '../../../framework/state/declaration.ts'
import { configMap, secret } from '../../../framework/state/objects.ts'
import { gateways, routeKinds } from './model/gateway-kinds.ts'
import {
  budgetAnnotation,
  defaultCertificateName,
  destinationsAnnotation,
  expectedDestinations,
  isDestination,
  maxBudgetFactor,
  nginxSettingsKey,
  settingsKey,
  shareAnnotation,
} from './model/setting-names.ts'
import { ingressRouteKinds, traefikKinds } from './model/traefik-kinds.ts'

/** Only a warning, because the program that writes this Secret may fill it in several steps. */
const defaultCertificate: ObjectCheck = {
  resources: [secrets],
  matches: ({ metadata }) => metadata.name === defaultCertificateName && metadata.namespace === settingsNamespace,
  async inspect(secret) {
    const { certificateIn } = await import('./model/certificates.ts')
    // Results are cached by object, and this one is not stored yet.
    const certificate = certificateIn({ data: (secret as Secret).data })
    return typeof certificate === 'string' ? [warningAbout('data', `the Secret ${certificate}`)] : []
  },
}

const isNamespaceOrAll = (word: string) => /^(\*|[a-z0-9-]{0,63})$/.test(word.trim())

export const state = ({ clusterDomain }: ClusterFacts): Declaration[] => [
  configMap('skein-ingress', {
    edge: 'ingress',
    about:
      'The [settings of the ingress proxy](ingress.md#proxy-settings), with [these keys](ingress-nginx.md#configmap-keys).',
  }),
  configMap('ingress-nginx-controller', {
    namespace: 'ingress-nginx',
    edge: 'ingress',
    about: 'In the namespace `ingress-nginx`. The proxy reads it if `skein-ingress` does not exist.',
  }),
  configMap('skein-acme-challenges', { edge: 'ingress', isManaged: true, about: 'Responses to HTTP-01 challenges.' }),
  {
    resources: [ingresses],
    matches: ({ metadata }) => Object.keys(metadata.annotations ?? {}).some(isForIngressController),
    inspect: async (object, _, stored) =>
      (await import('./plan/apply-warnings.ts')).ingressFindings(object as Ingress, stored!, clusterDomain),
  },
  {
    resources: [configmaps],
    matches: ({ metadata }) => [settingsKey, nginxSettingsKey].includes(`${metadata.namespace}/${metadata.name}`),
    inspect: async (object, _, stored) =>
      (await import('./plan/apply-warnings.ts')).settingsFindings(object as ConfigMap, stored!, clusterDomain),
  },
  {
    resources: traefikKinds,
    matches: () => true,
    inspect: async (object, _, stored) =>
      (await import('./plan/traefik-warnings.ts')).traefikFindings(object, stored!, clusterDomain),
  },
  {
    resources: [services],
    matches: ({ metadata }) =>
      Object.keys(metadata.annotations ?? {}).some((key) => key.startsWith('traefik.ingress.')),
    inspect: async (object, _, stored) =>
      (await import('./plan/traefik-warnings.ts')).serviceFindings(object as Service, stored!),
  },
  secret(defaultCertificateName, {
    about: 'The certificate for hosts that have none, in `tls.crt` and `tls.key`.',
    check: defaultCertificate,
  }),
  metadataSettings([ingresses, gateways, ...routeKinds, ...ingressRouteKinds], 'annotations', {
    [shareAnnotation]: (text) =>
      text.split(',').every(isNamespaceOrAll) ? [] : ['expected namespace names separated by commas, or *'],
  }),
  metadataSettings([namespaces], 'annotations', {
    [destinationsAnnotation]: (text) =>
      text.split(',').every((word) => isDestination(word.trim())) ? [] : [expectedDestinations],
    [budgetAnnotation](text) {
      const factor = Number(text)
      return Number.isInteger(factor) && factor >= 1 && factor <= maxBudgetFactor
        ? []
        : [`expected a whole number from 1 to ${maxBudgetFactor}`]
    },
  }),
  metadataSettings([nodes], 'labels', {
    'skein.local/ingress': (text) =>
      text === 'true' || text === 'false' ? [] : ['expected true or false; only false keeps the proxy off this node'],
  }),
]
