import { siteNamePattern } from '../../../../api/object/site.ts'
import { defaultLostAfter, sites, witnessPattern } from '../../../../api/object/site-kind.ts'
import type { CustomResourceDefinition } from '../../../../api/schema/generated/types/apiextensions-v1.ts'
import { crdNameOf } from '../../../control/controller-runtime/built-in-crd.ts'

const spec = {
  home: { type: 'boolean', description: 'The site gets as many voters as it can hold.' },
  protectsNamespaces: {
    type: 'boolean',
    description: 'New namespaces are protected here. Set it with skein protect --all.',
  },
  lostAfter: {
    type: 'string',
    pattern: '^[1-9][0-9]{0,5}[smhd]$',
    description: `How long the site may be cut off before its autonomous pods are replaced elsewhere. Default ${defaultLostAfter}.`,
  },
  lost: { type: 'boolean', description: 'The site is given up. Cleared when it is heard again.' },
  arpTargets: {
    type: 'array',
    maxItems: 8,
    items: { type: 'string', format: 'ipv4' },
    description:
      "Addresses of devices on the site's network. An ARP reply shows a node that its own cable works. They do not vote.",
  },
  tieBreaker: {
    type: 'string',
    enum: ['router'],
    description:
      'One of two servers continues alone if it reaches the router but not its partner. If both do, both write.',
  },
  witness: {
    type: 'string',
    pattern: witnessPattern.source,
    description:
      'KEY@HOST:PORT of the witness that lets one of two servers continue alone. Set it with skein witness set. Overrides tieBreaker.',
  },
  values: {
    type: 'object',
    additionalProperties: { 'x-kubernetes-preserve-unknown-fields': true },
    description: 'Text, numbers or booleans for SiteDeployments and SiteStacks.',
  },
}

const status = {
  phase: { type: 'string', description: 'Ready, Degraded, CutOff, Lost or Empty.' },
  nodes: { type: 'array', items: { type: 'string' }, description: 'The names of the nodes.' },
  ready: { type: 'string', description: 'Ready nodes and all nodes, such as 1/2.' },
  voters: { type: 'integer', description: 'The number of voters in the site.' },
}

export const siteCrd: CustomResourceDefinition = {
  metadata: { name: crdNameOf(sites) },
  spec: {
    group: sites.group,
    scope: 'Cluster',
    names: { kind: sites.kind, plural: sites.resource, singular: 'site', listKind: 'SiteList' },
    versions: [
      {
        name: sites.version,
        served: true,
        storage: true,
        subresources: { status: {} },
        additionalPrinterColumns: [
          { name: 'Status', type: 'string', jsonPath: '.status.phase' },
          { name: 'Ready', type: 'string', jsonPath: '.status.ready' },
          { name: 'Voters', type: 'integer', jsonPath: '.status.voters' },
          { name: 'Home', type: 'boolean', jsonPath: '.spec.home' },
          { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
          { name: 'Nodes', type: 'string', jsonPath: '.status.nodes', priority: 1 },
        ],
        schema: {
          openAPIV3Schema: {
            type: 'object',
            description: 'The nodes that share a local network.',
            properties: {
              metadata: { type: 'object', properties: { name: { type: 'string', pattern: siteNamePattern.source } } },
              spec: { type: 'object', properties: spec },
              status: { type: 'object', properties: status },
            },
          },
        },
      },
    ],
  },
}

export const revision = 7
export const crds = [siteCrd]
