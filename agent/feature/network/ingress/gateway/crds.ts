import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import type { CustomResourceDefinition } from '../../../../../api/schema/generated/types/apiextensions-v1.ts'
import {
  gatewayclasses,
  gatewayGroup,
  gateways,
  grpcroutes,
  httproutes,
  referencegrants,
  tlsroutes,
} from '../model/gateway-kinds.ts'
import * as schemas from './schemas.ts'

interface Defined {
  ref: ResourceRef
  schema: { spec: schemas.Schema; status?: schemas.Schema }
  /** The first is the storage version, as in the upstream CRDs, so that those can be applied over these. */
  versions: string[]
  shortNames?: string[]
  columns?: Record<string, string>
}

const statusOf = (type: string) => `.status.conditions[?(@.type=="${type}")].status`
const both = ['v1', 'v1beta1']
const columns = { Hostnames: '.spec.hostnames' }

const defined: Defined[] = [
  {
    ref: gatewayclasses,
    schema: schemas.gatewayClass,
    versions: both,
    shortNames: ['gc'],
    columns: { Controller: '.spec.controllerName', Accepted: statusOf('Accepted') },
  },
  {
    ref: gateways,
    schema: schemas.gateway,
    versions: both,
    shortNames: ['gtw'],
    columns: {
      Class: '.spec.gatewayClassName',
      Address: '.status.addresses[*].value',
      Programmed: statusOf('Programmed'),
    },
  },
  { ref: httproutes, schema: schemas.httpRoute, versions: both, columns },
  { ref: grpcroutes, schema: schemas.grpcRoute, versions: ['v1'], columns },
  { ref: tlsroutes, schema: schemas.tlsRoute, versions: ['v1'], columns },
  { ref: referencegrants, schema: schemas.referenceGrant, versions: both.toReversed(), shortNames: ['refgrant'] },
]

/** The CRDs of the kinds that the proxy serves, for a cluster that cannot download the upstream ones. */
export function gatewayCrds(): CustomResourceDefinition[] {
  // The round trip through JSON removes undefined values.
  return JSON.parse(JSON.stringify(defined.map(definitionOf)))
}

function definitionOf({ ref, schema: { spec, status }, versions, shortNames, columns = {} }: Defined) {
  const common = { apiVersion: { type: 'string' }, kind: { type: 'string' }, metadata: { type: 'object' } }
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: {
      name: `${ref.resource}.${gatewayGroup}`,
      annotations: {
        'api-approved.kubernetes.io': "unapproved, Skein's short form of Gateway API's definition",
        [`${gatewayGroup}/bundle-version`]: 'v1.6.3',
        [`${gatewayGroup}/channel`]: 'standard',
      },
    },
    spec: {
      group: gatewayGroup,
      scope: ref.namespaced ? 'Namespaced' : 'Cluster',
      names: { kind: ref.kind, plural: ref.resource, shortNames, categories: ['gateway-api'] },
      versions: versions.map((name, index) => ({
        name,
        served: true,
        storage: index === 0,
        schema: { openAPIV3Schema: schemas.fields({ spec }, { ...common, ...(status && { status }) }) },
        subresources: status && { status: {} },
        additionalPrinterColumns: [
          ...Object.entries(columns).map(([name, jsonPath]) => ({ name, jsonPath, type: 'string' })),
          { name: 'Age', jsonPath: '.metadata.creationTimestamp', type: 'date' },
        ],
      })),
    },
  }
}
