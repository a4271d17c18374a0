import type { ApiObject } from '../object/object.ts'
import type { Strategy, WriteContext } from '../resource/definition.ts'
import { atPath } from '../resource/selection/filter.ts'
import type { NodeStatus } from '../schema/generated/types/core-v1.ts'
import { dropDisabled } from './disabled-fields.ts'

/** Settings of a kubelet once stood in an object that its node names. Upstream: dropDisabledFields of nodes. */
function dropConfig({ spec, status }: ApiObject, { warn }: WriteContext): void {
  dropDisabled({ spec: { podPreemptionPolicy: 'no pod is preempted for a resize' } }, { spec }, undefined, { warn })
  if (spec?.configSource) warn('spec.configSource: nodes take no settings from objects (ignored)')
  delete spec?.configSource
  if (status) delete (status as NodeStatus).config
}

export const nodeStrategy: Strategy = {
  fields: { 'spec.unschedulable': atPath('spec.unschedulable', 'false') },
  transactionClass: { status: 'transient' },
  keepsStatusOnCreate: true,
  prepareForCreate: (node, _, context) => dropConfig(node, context),
  prepareForUpdate: (node, _, __, context) => dropConfig(node, context),
}
