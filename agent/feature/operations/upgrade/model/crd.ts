import type { CustomResourceDefinition } from '../../../../../api/schema/generated/types/apiextensions-v1.ts'
import * as typed from '../../../../framework/object-work/status-schema.ts'
import { maxManifestBytes } from '../../../../release/manifest.ts'
import { maxSignatureBytes } from '../../../../release/signature.ts'
import {
  defaultDurations,
  desiredStates,
  type NodeReport,
  type Turn,
  type UpgradeStatus,
  upgradeName,
  upgrades,
} from '../shared/kind.ts'

const text = (description: string, maxLength = 2048) => ({ type: 'string', maxLength, description })

const spec = {
  manifest: text('The exact content of release.json.', maxManifestBytes),
  signature: text('The content of release.json.sig.', maxSignatureBytes),
  url: text("The URL of the release's directory. It is used when no node has the executable."),
  state: { type: 'string', enum: [...desiredStates], description: 'Default Active.' },
  stateRelease: text('Set by skein upgrade abort and rollback, so that the state is reset for the next release.'),
  attempt: { type: 'integer', minimum: 0, description: 'Increase it to try again after a failure.' },
  canary: text('The node that is upgraded first.'),
  ignoreWindows: { type: 'boolean', description: 'Nodes also restart outside their maintenance windows.' },
  confirmAfter: text(`How long a rollback stays possible. Default ${defaultDurations.confirmAfter}.`),
  healthTimeout: text(
    `A node goes back if it is unhealthy after this time. Default ${defaultDurations.healthTimeout}.`,
  ),
  minHealthy: text(`How long a node must stay healthy. Default ${defaultDurations.minHealthy}.`),
}

const report = typed.fieldsOf<NodeReport>({
  goal: typed.text,
  phase: typed.text,
  message: typed.text,
  version: typed.text,
  holds: typed.listOf(typed.text),
  receivedBytes: typed.integer,
})

const status = typed.fieldsOf<UpgradeStatus>({
  phase: typed.text,
  message: typed.text,
  release: typed.text,
  goal: typed.text,
  version: typed.text,
  snapshot: typed.text,
  upgradedAt: typed.text,
  confirmedAt: typed.text,
  observedGeneration: typed.integer,
  logGeneration: typed.integer,
  turn: typed.fieldsOf<Turn>({ node: typed.text, goal: typed.text, since: typed.text }),
  nodes: typed.mapOf(report),
})

const { group, version, resource, kind } = upgrades

const upgradeCrd = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${resource}.${group}` },
  spec: {
    group,
    scope: 'Cluster',
    names: { kind, plural: resource, singular: 'upgrade' },
    versions: [
      {
        name: version,
        served: true,
        storage: true,
        subresources: { status: {} },
        additionalPrinterColumns: [
          { name: 'Version', type: 'string', jsonPath: '.status.version' },
          { name: 'Status', type: 'string', jsonPath: '.status.phase' },
          { name: 'Message', type: 'string', jsonPath: '.status.message' },
        ],
        schema: {
          openAPIV3Schema: {
            type: 'object',
            description: 'The signed release of Skein that all nodes should run.',
            required: ['spec'],
            properties: {
              metadata: { type: 'object', properties: { name: { type: 'string', pattern: `^${upgradeName}$` } } },
              spec: { type: 'object', required: ['manifest', 'signature'], properties: spec },
              // Atomic, so that managedFields does not list every field of every node.
              status: { ...status, 'x-kubernetes-map-type': 'atomic' },
            },
          },
        },
      },
    ],
  },
} as CustomResourceDefinition

export const revision = 2
export const crds = [upgradeCrd]
