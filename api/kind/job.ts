import type { ApiObject } from '../object/object.ts'
import type { Strategy } from '../resource/definition.ts'
import { atPath } from '../resource/selection/filter.ts'
import type { Job } from '../schema/generated/types/batch-v1.ts'
import { disabledInJob, dropping } from './fields/disabled-fields.ts'

const asJob = (object: ApiObject) => object as unknown as Job
const template = dropping(disabledInJob)

/** Upstream: pkg/registry/batch/job/strategy.go. */
export const jobStrategy: Strategy = {
  ...template,
  fields: { 'status.successful': atPath('status.succeeded', '0') },
  hasGeneration: true,
  dependents: 'orphaned',
  warnsOfOrphans:
    'child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to remove them or set ' +
    'propagationPolicy=Orphan to suppress this warning',
  prepareForCreate(object, view, context) {
    template.prepareForCreate(object, view, context)
    if (asJob(object).spec?.template && !asJob(object).spec?.manualSelector) generateSelector(asJob(object))
  },
}

/**
 * A job selects its pods by its own uid, unless it says that it brings its own selector. Labels that the template has
 * already stay: if they are wrong, the job is.
 */
function generateSelector({ metadata, spec }: Job): void {
  const { uid = '', name = '' } = metadata ?? {}
  const ofTemplate = spec!.template!.metadata?.labels
  const labels = {
    'job-name': name,
    'batch.kubernetes.io/job-name': name,
    'controller-uid': uid,
    'batch.kubernetes.io/controller-uid': uid,
    ...ofTemplate,
  }
  spec!.template = { ...spec!.template, metadata: { ...spec!.template!.metadata, labels } }
  // A job without labels has its template's, the same object by its defaults, and so has these as well.
  const own = metadata?.labels
  if (metadata && (own === undefined || own === ofTemplate)) metadata.labels = { ...labels }
  const matchLabels = { 'batch.kubernetes.io/controller-uid': uid, ...spec!.selector?.matchLabels }
  spec!.selector = { ...spec!.selector, matchLabels }
}
