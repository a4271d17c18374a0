import type { ApiObject } from '../../../../api/object/object.ts'
import type { Finding } from '../../../../api/object/object-check.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { clusterrolebindings, configmaps, deployments } from '../../../../api/schema/generated/resources.ts'
import type { Deployment } from '../../../../api/schema/generated/types/apps-v1.ts'
import { warningAbout } from '../../../framework/settings-checks.ts'
import { type Declaration, type DeclaredCrds, settingsOfKind } from '../../../framework/state/declaration.ts'
import { configMap, secret } from '../../../framework/state/objects.ts'
import { installedMetalLb, poolNamespaces } from '../load-balancer/light-index.ts'
import { bgpCrds } from './declared-crds.ts'
import { enabledMarker } from './model/kinds.ts'
import { planName } from './model/plan.ts'

async function findingsOf(object: ApiObject): Promise<Finding[]> {
  const { attempt, InvalidField } = await import('./model/fields.ts')
  const { readPeer, readProfile, slowFailoverAdvice } = await import('./model/peer.ts')
  const { readAdvertisement, readAliases } = await import('./model/advertisement.ts')
  const readers = {
    BGPPeer: readPeer,
    BFDProfile: readProfile,
    BGPAdvertisement: readAdvertisement,
    Community: readAliases,
  }
  const result = attempt(() => readers[object.kind as keyof typeof readers]?.(object))
  if (result instanceof InvalidField)
    return [{ severity: 'error', reason: 'FieldValueInvalid', field: result.field, message: result.advice }]
  return object.spec?.bfdProfile && object.spec.enableGracefulRestart
    ? [warningAbout('spec.enableGracefulRestart', slowFailoverAdvice)]
    : []
}

const crdsOnDemand: DeclaredCrds = {
  ...bgpCrds,
  leftToChart: 'metallb',
  enable: async ({ client }) => (await import('./admin.ts')).enableBgp({ client }),
}

/** References between objects are checked later, in their status, so that manifests apply in any order. */
export const state = (): Declaration[] => [
  configMap(enabledMarker, { isManaged: true, about: 'Exists once BGP is enabled.' }),
  secret(planName, { isManaged: true, about: 'The BGP configuration that the nodes apply.' }),
  crdsOnDemand,
  ...bgpCrds.resources.map((ref) =>
    settingsOfKind(ref as ResourceRef<ApiObject>, {
      // Objects that were never enabled would be enabled in a new cluster.
      exported: (object, view) =>
        poolNamespaces.includes(object.metadata.namespace ?? '') && view.get(configmaps, 'kube-system', enabledMarker)
          ? object
          : undefined,
      hasCredentials: ({ spec }) => Boolean(spec?.password),
      secrets({ metadata, spec }) {
        const { name } = (spec?.passwordSecret ?? {}) as { name?: string }
        return name ? [`${metadata.namespace}/${name}`] : []
      },
    }),
  ),
  {
    resources: bgpCrds.resources,
    matches: ({ metadata }) => poolNamespaces.includes(metadata.namespace ?? ''),
    // MetalLB itself supports more fields, and validates its own objects.
    inspect: (object, _exists, stored) =>
      stored && installedMetalLb(stored.list(deployments) as Deployment[], stored.list(clusterrolebindings))
        ? []
        : findingsOf(object),
  },
]
