import { type LostWrites, replicatedVolumes, type UserSnapshot } from '../../../../../api/object/volume-kind.ts'
import type {
  CustomResourceDefinition,
  JSONSchemaProps,
} from '../../../../../api/schema/generated/types/apiextensions-v1.ts'
import { crdNameOf } from '../../../../control/controller-runtime/built-in-crd.ts'
import * as typed from '../../../../framework/object-work/status-schema.ts'
import { maxCopies } from './parameters.ts'

type Properties = Record<string, JSONSchemaProps>

/** Unknown fields are kept, because a node of a later release may write them before the leader has updated the CRD. */
const object = (description: string, required: Properties, optional: Properties = {}): JSONSchemaProps => ({
  type: 'object',
  description,
  required: Object.keys(required),
  properties: { ...required, ...optional },
  'x-kubernetes-preserve-unknown-fields': true,
})
const name: JSONSchemaProps = { type: 'string', minLength: 1, maxLength: 253 }
const oneOf = (...values: string[]): JSONSchemaProps => ({ type: 'string', enum: values })
const integer = (minimum: number, description: string): JSONSchemaProps => ({ type: 'integer', minimum, description })
const flag = (description: string): JSONSchemaProps => ({ type: 'boolean', description })
const nodes = (description: string): JSONSchemaProps => ({ type: 'array', maxItems: 64, items: name, description })

const policy = object(
  'From the parameters of the StorageClass. Edit it to change an existing volume.',
  {
    everySeconds: integer(1, 'The interval between copies.'),
    copies: { ...integer(0, 'Asynchronous copies, not counting the primary or a mirror.'), maximum: maxCopies },
    failover: oneOf('manual', 'auto'),
    maxLossSeconds: integer(0, 'The most that an automatic failover may lose.'),
  },
  {
    allowsLoss: flag('An automatic failover may promote a copy. It has no effect on a volume that prefers a mirror.'),
    rateBytesPerSecond: integer(1, 'The limit of each transfer.'),
  },
)

const spec = object(
  'What the PVC and its StorageClass ask for.',
  {
    mode: oneOf('copied', 'mirrored'),
    sizeBytes: integer(1, 'The size. Change it on the PVC.'),
    claim: object('The PVC.', { namespace: name, name, uid: { type: 'string' } }),
    policy,
  },
  {
    filesystem: oneOf('ext4'),
    contentBytes: integer(0, 'How much data the first content has.'),
    source: object('The first content.', { kind: name }),
    origin: object('What an undelete restores.', {}),
    prefersMirror: flag('A mirror takes the place of the first copy as soon as the servers allow it.'),
    prefersShare: flag('The volume is shared between nodes as soon as they allow it.'),
    share: object('Written by Skein. Pods use the volume over NFS.', { slot: integer(0, 'Selects the port.') }),
  },
)

const status = object(
  'Written by Skein. Do not edit it.',
  {
    epoch: integer(1, 'Increases with every change of the primary.'),
    primary: { ...name, description: 'The only node that may write.' },
    copies: nodes('The nodes with an asynchronous copy.'),
  },
  {
    populated: flag('The first content is on disk.'),
    capacityBytes: integer(0, 'The size that is available.'),
    retiring: nodes('Former holders, which keep their data until the copies are complete.'),
    mirror: object(
      'The synchronous replica.',
      {
        peer: name,
        state: oneOf('current', 'outdated'),
        fencings: integer(0, 'How often the peer was marked as outdated.'),
      },
      { outdatedAt: typed.text },
    ),
    handover: object(
      'A planned change of the primary.',
      { to: name },
      { flushed: flag('The target has all data.'), shutdownOf: typed.text },
    ),
    promotion: object(
      'The primary took over without a handover.',
      { from: name },
      { forced: typed.flag, podsDeleted: typed.flag, accepted: typed.flag },
    ),
    conversion: object('The data is moving, or has moved, to an ext4 volume.', { to: name }),
    unreportedFailovers: typed.listOf(typed.text),
    lostWrites: typed.listOf(
      typed.fieldsOf<LostWrites>({
        epoch: typed.integer,
        from: typed.text,
        since: typed.text,
        until: typed.text,
        seconds: { type: 'number' },
      }),
    ),
    mirrorReadiness: typed.mapOf(typed.text),
    handedOver: typed.flag,
    confirmedEpoch: typed.integer,
    epochFloor: typed.integer,
    firstEpoch: typed.integer,
    behindSince: typed.mapOf(typed.text),
    snapshots: typed.listOf(
      typed.fieldsOf<UserSnapshot>({
        name: typed.text,
        node: typed.text,
        takenAt: typed.text,
        sizeBytes: typed.integer,
        orphaned: typed.flag,
      }),
    ),
    provisioning: typed.flag,
    trashAge: typed.fieldsOf({ trashedAt: typed.text, seconds: { type: 'number' } }),
    requested: object('Where a pending pod needs the volume.', { node: name, podUid: name }),
    trashedAt: { type: 'string', format: 'date-time', description: 'When the volume went to the trash.' },
    purged: flag('The data is being deleted.'),
  },
)

export const revision = 10

export const volumeCrd: CustomResourceDefinition = {
  metadata: { name: crdNameOf(replicatedVolumes) },
  spec: {
    group: replicatedVolumes.group,
    scope: 'Cluster',
    names: { kind: 'Volume', plural: replicatedVolumes.resource, singular: 'volume', listKind: 'VolumeList' },
    versions: [
      {
        name: replicatedVolumes.version,
        served: true,
        storage: true,
        additionalPrinterColumns: [
          { name: 'Namespace', type: 'string', jsonPath: '.spec.claim.namespace' },
          { name: 'PVC', type: 'string', jsonPath: '.spec.claim.name' },
          // api/custom/printer.ts shows the mode in effect here.
          { name: 'Mode', type: 'string', jsonPath: '.spec.mode' },
          { name: 'Primary', type: 'string', jsonPath: '.status.primary' },
          { name: 'Mirror', type: 'string', jsonPath: '.status.mirror.peer' },
          { name: 'Copies', type: 'string', jsonPath: '.status.copies' },
          { name: 'Trashed', type: 'date', jsonPath: '.status.trashedAt' },
          { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
          { name: 'Epoch', type: 'integer', jsonPath: '.status.epoch', priority: 1 },
          { name: 'Mirror-State', type: 'string', jsonPath: '.status.mirror.state', priority: 1 },
          { name: 'Moving-To', type: 'string', jsonPath: '.status.handover.to', priority: 1 },
        ],
        schema: {
          openAPIV3Schema: {
            type: 'object',
            description: 'Which node may write a copied or mirrored volume, and which nodes hold its copies.',
            required: ['spec', 'status'],
            properties: { spec, status },
          },
        },
      },
    ],
  },
}

export const crds = [volumeCrd]
